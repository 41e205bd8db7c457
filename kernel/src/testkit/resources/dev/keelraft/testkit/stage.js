const CENTRE = [220, 196], RADIUS = 142, BODY = 31, HIT_WIDTH = 24;
const ROLES = {LEADER: 'leader', FOLLOWER: 'follower', CANDIDATE: 'candidate', PRE_CANDIDATE: 'pre-candidate'};
const TROUBLES = {DOWN: 'down', PAUSED: 'paused', STALLED: 'disk hangs'};

/** Returns the hue of a term: neighbours differ clearly. */
const hue = term => (term * 67 + 143) % 360;

function svg(name, attributes, parent) {
  const element = document.createElementNS('http://www.w3.org/2000/svg', name);
  for (const key in attributes) element.setAttribute(key, attributes[key]);
  if (parent) parent.append(element);
  return element;
}

/** Draws the members in a circle, the links between them, and the messages on these links. */
class Stage {
  /**
   * @param picture the SVG element
   * @param onMember called with the id of a chosen member
   * @param onLink called with the ids at the ends of a chosen link
   */
  constructor(picture, onMember, onLink) {
    this.picture = picture;
    this.onMember = onMember;
    this.onLink = onLink;
    this.members = new Map();
    this.links = [];
    this.flights = new Map();
    this.layout = '';
  }

  /** @param isLive whether a visitor can cut the links */
  draw(recording, time, chosen, isLive) {
    const members = recording.membersAt(time);
    const layout = [isLive, ...members.map(member => member.id)].join();
    if (layout !== this.layout) this.place(members, layout, isLive);
    for (const member of members) this.drawMember(member, member.id === chosen);
    const cut = recording.cutAt(time);
    for (const {line, hit, from, to} of this.links) {
      const broken = cut.has(from + '>' + to) + cut.has(to + '>' + from);
      const look = 'link' + ['', ' half', ' cut'][broken];
      if (line.getAttribute('class') === look) continue;
      line.setAttribute('class', look);
      hit?.setAttribute('aria-pressed', broken > 0);
    }
    this.drawMessages(recording.messagesAt(time), time);
  }

  place(members, layout, isLive) {
    const focused = document.activeElement?.dataset?.part;
    this.layout = layout;
    this.picture.replaceChildren();
    this.members.clear();
    this.links = [];
    this.flights.clear();
    this.places = new Map(members.map(({id}, i) => {
      const angle = (i / members.length - .25) * 2 * Math.PI;
      return [id, [CENTRE[0] + RADIUS * Math.cos(angle), CENTRE[1] + RADIUS * Math.sin(angle)]];
    }));
    if (!members.length) return;
    const heights = [...this.places.values()].map(place => place[1]);
    const top = Math.min(...heights) - BODY - 8, bottom = Math.max(...heights) + BODY + 20;
    this.picture.setAttribute('viewBox', `0 ${top} 440 ${bottom - top}`);
    const lines = svg('g', {'aria-hidden': true}, this.picture);
    this.messages = svg('g', {'aria-hidden': true}, this.picture);
    for (const {id} of members) this.addMember(id);
    for (const {id: from} of members) for (const {id: to} of members) if (from < to) this.addLink(lines, from, to, isLive);
    for (const {id} of members) this.addRole(id);
    this.picture.querySelector(`[data-part="${focused}"]`)?.focus();
  }

  addLink(parent, from, to, isLive) {
    const [x1, y1] = this.places.get(from), [x2, y2] = this.places.get(to);
    const line = svg('line', {x1, y1, x2, y2}, parent);
    this.links.push({line, hit: isLive ? this.addHit(from, to) : null, from, to});
  }

  /* It comes after the members, for the order of the tab key. So it must not cover them. */
  addHit(from, to) {
    const [x1, y1] = this.places.get(from), [x2, y2] = this.places.get(to);
    const length = Math.hypot(x2 - x1, y2 - y1), degrees = Math.atan2(y2 - y1, x2 - x1) * 180 / Math.PI;
    return this.addButton('rect', `${from}-${to}`, () => this.onLink(from, to), {
      class: 'hit', x: BODY + 5, y: -HIT_WIDTH / 2, width: length - 2 * (BODY + 5), height: HIT_WIDTH,
      transform: `translate(${x1} ${y1}) rotate(${degrees})`, 'aria-label': `Cut the link between ${from} and ${to}`,
    });
  }

  addButton(name, part, action, attributes) {
    const made = svg(name, {...attributes, role: 'button', tabindex: 0, 'data-part': part}, this.picture);
    made.addEventListener('click', action);
    made.addEventListener('keydown', event => event.key === 'Enter' && action());
    return made;
  }

  addMember(id) {
    const [x, y] = this.places.get(id);
    const group = this.addButton('g', id, () => this.onMember(id), {transform: `translate(${x} ${y})`});
    svg('circle', {r: BODY + 5, class: 'ring'}, group);
    svg('circle', {r: BODY, class: 'body'}, group);
    const text = (look, y) => svg('text', {class: look, y}, group);
    const parts = {group, id: text('id', 3), term: text('term', 18)};
    parts.id.textContent = id;
    this.members.set(id, parts);
  }

  /* It lies on the member's links, and must get the clicks on it. So it comes last. */
  addRole(id) {
    const [x, y] = this.places.get(id);
    const role = this.members.get(id).role = svg('text', {x, y: y + BODY + 14, 'aria-hidden': true}, this.picture);
    role.addEventListener('click', () => this.onMember(id));
  }

  drawMember(member, isChosen) {
    const parts = this.members.get(member.id);
    const trouble = TROUBLES[member.state];
    const role = trouble || ROLES[member.role];
    const look = [member.state === 'DOWN' ? 'down' : ROLES[member.role].replace('pre-', ''),
      trouble ? 'trouble' : '', isChosen ? 'selected' : ''].join(' ');
    const label = `Member ${member.id}: ${role}, term ${member.term}, log up to ${member.last}, committed up to ${member.commit}`;
    if (parts.look === look && parts.label === label) return;
    Object.assign(parts, {look, label});
    parts.group.setAttribute('class', 'member ' + look);
    parts.group.setAttribute('aria-label', label);
    parts.group.setAttribute('aria-pressed', isChosen);
    parts.group.style.setProperty('--hue', hue(member.term));
    parts.term.textContent = 'term ' + member.term;
    parts.role.setAttribute('class', 'role ' + look);
    parts.role.textContent = role;
  }

  drawMessages(messages, time) {
    const seen = new Set();
    for (const message of messages) {
      if (!this.places.has(message.member) || !this.places.has(message.other)) continue;
      seen.add(message.number);
      let shape = this.flights.get(message.number);
      if (!shape) this.flights.set(message.number, shape = this.addMessage(message));
      const done = STILL ? .5 : (time - message.at) / Math.max(1, message.until - message.at);
      const [x, y] = this.between(message, message.cut ? done * .45 : done);
      shape.setAttribute('transform', `translate(${x.toFixed(1)} ${y.toFixed(1)})`);
      if (message.cut && done > .6 && !shape.isLost) {
        shape.isLost = true;
        shape.setAttribute('class', 'message lost');
        shape.setAttribute('d', 'M-6-6L6 6M-6 6L6-6');
      }
    }
    for (const [number, shape] of this.flights) {
      if (!seen.has(number)) {
        shape.remove();
        this.flights.delete(number);
      }
    }
  }

  addMessage({type}) {
    const isAnswer = type.endsWith('RESPONSE');
    const kind = type.includes('VOTE') ? 'vote' : type.startsWith('HEARTBEAT') ? 'heartbeat'
      : type === 'INSTALL_SNAPSHOT' ? 'snapshot' : '';
    const size = {vote: 6.5, heartbeat: 3.5, snapshot: 10}[kind] || 6.5;
    const square = `M${-size} ${-size}h${2 * size}v${2 * size}h${-2 * size}z`;
    const round = `M${-size} 0a${size} ${size} 0 1 0 ${2 * size} 0a${size} ${size} 0 1 0 ${-2 * size} 0z`;
    const d = !isAnswer && (kind === '' || kind === 'snapshot') ? square : round;
    return svg('path', {class: `message ${kind} ${isAnswer ? 'answer' : ''}`, d}, this.messages);
  }

  /* The two directions of a link are beside each other. */
  between({member, other}, done) {
    const [x1, y1] = this.places.get(member), [x2, y2] = this.places.get(other);
    const length = Math.hypot(x2 - x1, y2 - y1), dx = (x2 - x1) / length, dy = (y2 - y1) / length;
    const way = BODY + done * (length - 2 * BODY);
    return [x1 + dx * way - dy * 6, y1 + dy * way + dx * 6];
  }
}
