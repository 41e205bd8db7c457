/* What a visitor can do. The group itself runs in `kernel`, which is Java. */

/** Continues the visit in the kernel when the player needs more. */
class Live {
  constructor(recording) {
    this.recording = recording;
    this.now = 0;
    this.isOpen = true;
  }

  advance(time) {
    if (time > this.now && this.isOpen) {
      this.isOpen = kernel.advance(time);
      this.now = time;
      this.take();
      if (this.isOpen) this.recording.end = Math.max(this.recording.end, time);
    }
    return this.isOpen;
  }

  take() {
    this.recording.add(JSON.parse(kernel.records()));
  }
}

class Playground {
  constructor() {
    this.recording = new Recording();
    this.player = new Player(this.recording, null);
    this.player.onLink = (from, to) => this.toggleLink(from, to);
    this.player.watchers.push(() => this.draw());
    this.rules = document.getElementById('rules');
    this.stories = JSON.parse(kernel.stories());
    this.addMenu();
    this.addSide();
    addEventListener('hashchange', () => this.open());
    this.open();
  }

  // ---------------------------------------------------------------- what is shown

  addMenu() {
    const menu = document.getElementById('menu');
    this.select = document.createElement('select');
    this.select.setAttribute('aria-label', 'Scenario');
    const groups = {
      'Your own group': [3, 4, 5, 6, 7].map(size => ['group-' + size, size + ' members']),
      'How Raft works': this.stories.filter(story => !story.difference && !story.name.startsWith('group')).map(pair),
      'Where etcd\u2019s library differs': this.stories.filter(story => story.difference).map(pair),
    };
    for (const [label, options] of Object.entries(groups)) {
      const group = document.createElement('optgroup');
      group.label = label;
      group.append(...options.map(([value, text]) => new Option(text, value)));
      this.select.append(group);
    }
    this.other = new Option('', '');
    this.other.hidden = true;
    this.select.prepend(this.other);
    this.select.onchange = () => { location.hash = this.address(this.select.value); };
    this.difference = document.createElement('span');
    this.again = button('Start again', () => this.startAgain());
    menu.append(this.select, this.difference, this.again);
    this.links = document.createElement('nav');
    this.links.setAttribute('aria-label', 'Scenarios');
    this.links.append(...Object.entries(groups).slice(1).flatMap(([label, options]) => [cell('h2', label),
      ...options.map(([name, text]) => link(text, this.address(name)))]));
  }

  addSide() {
    this.problem = part('p', 'problem');
    this.problem.setAttribute('role', 'alert');
    this.notes = part('ol', 'notes');
    this.notes.setAttribute('aria-live', 'polite');
    this.actions = new ActionPanel(action => this.act(action));
    document.querySelector('header').after(this.problem);
    document.getElementById('told').append(this.notes);
    document.getElementById('told').after(this.actions.element);
    document.getElementById('happened').after(this.links);
  }

  /* A story about a difference begins with the behaviour that it warns of. */
  address(name) {
    const {difference} = this.stories.find(story => story.name === name) || {};
    return name + (difference ? '&etcd' : '');
  }

  /** Opens what the address names: a story, with what was done in it, or a seed of the simulator. */
  open() {
    const {player} = this;
    this.recording.clear();
    Object.assign(player, {source: null, chosen: 0, time: 0});
    player.play(false);
    this.story = {difference: ''};
    this.verdict = '';
    this.actedAt = Infinity;
    const problem = openInKernel((location.hash || location.search).slice(1));
    const opened = problem ? {} : JSON.parse(kernel.opened());
    this.problem.textContent = problem && `The page cannot open this URL: ${problem}. Correct it, or choose a scenario.`;
    this.other.textContent = opened.seed ? 'Simulation, seed ' + opened.seed : 'Choose a scenario';
    this.select.value = opened.name ?? '';
    this.again.hidden = Boolean(problem);
    this.links.hidden = !opened.name?.startsWith('group');
    document.querySelector('main').hidden = Boolean(problem);
    if (opened.name) this.visit(opened);
    if (opened.seed) this.showSeed(opened);
    document.title = (this.story.title && this.links.hidden ? this.story.title + ' \u2013 ' : '') + 'Keel playground';
    this.showDifference();
  }

  visit({name, likeEtcd, at}) {
    const {player} = this, hasActions = kernel.done() !== '';
    Object.assign(this, {name, likeEtcd});
    this.story = this.stories.find(story => story.name === name) ?? this.story;
    if (!this.select.value) {
      this.other.textContent = name;
      this.select.value = '';
    }
    const live = player.source = new Live(this.recording);
    live.take();
    live.advance(Math.max(FIRST_MILLIS, at));
    player.setPace(250);
    player.timeline.from = 0;
    player.timeline.span = 4000;
    player.seek(at ?? (hasActions ? this.recording.end : FIRST_MILLIS - 1));
    player.play(!STILL && at === null && !hasActions);
  }

  showSeed({records, at}) {
    const {player, recording} = this;
    recording.add(records);
    this.verdict = recording.violation() ? '' : `\u2713 This run breaks none of the ${kernel.rules()} rules.`;
    player.showRecorded();
    if (at !== null) player.seek(at);
    player.play(!STILL && at === null && !recording.violation());
  }

  startAgain() {
    if (this.player.source) this.showAddress('');
    this.open();
    if (!this.player.source) this.player.seek(this.recording.messages[0]?.at ?? 0);
  }

  showDifference() {
    const {difference} = this.story;
    this.difference.replaceChildren();
    if (!difference) return;
    const choice = document.createElement('span');
    choice.className = 'switch';
    choice.setAttribute('role', 'group');
    choice.setAttribute('aria-label', 'Behaviour');
    for (const [text, likeEtcd] of [['Keel', false], ['like etcd\u2019s library', true]]) {
      const side = button(text, () => { location.hash = this.name + (likeEtcd ? '&etcd' : ''); });
      side.setAttribute('aria-pressed', likeEtcd === this.likeEtcd);
      side.title = difference + (likeEtcd ? ' off' : ' on');
      choice.append(side);
    }
    this.difference.append(choice);
  }

  /* Keeps the address up to date, so that it opens the same run. */
  showAddress(done) {
    history.replaceState(null, '', '#' + this.name + (this.likeEtcd ? '&etcd' : '') + (done ? '&do=' + done : ''));
  }

  // ---------------------------------------------------------------- what a visitor does

  act(action) {
    const {player, recording} = this;
    const time = Math.floor(player.time);
    const hasBegunAgain = kernel.act(time, action);
    if (hasBegunAgain) recording.clear();
    player.source.take();
    this.actedAt = time;
    player.source.isOpen = !recording.violation();
    player.source.now = time;
    recording.end = time;
    player.time = time;
    this.showAddress(kernel.done());
    if (!STILL) player.play(true);
  }

  toggleLink(from, to) {
    const cut = this.recording.cutAt(this.player.time);
    this.act((cut.has(from + '>' + to) || cut.has(to + '>' + from) ? 'join:' : 'cut:') + from + ':' + to);
  }

  draw() {
    const {recording, player} = this, {time, chosen} = player;
    const isSound = player.source && player.source.isOpen;
    setText(this.rules, isSound ? `\u2713 ${kernel.rules()} rules checked after each of ${kernel.steps()} steps` : this.verdict);
    this.drawNotes(recording.marks.filter(mark => mark.kind === 'NOTE' && mark.at <= time));
    const violation = recording.violation();
    const other = this.likeEtcd ? ['Watch the same with Keel', ''] : ['Watch the same like etcd\u2019s library', '&etcd'];
    this.actions.draw({
      members: recording.membersAt(time),
      chosen,
      cut: recording.cutAt(time),
      isOver: !player.source || Boolean(violation && violation.at <= time),
      answer: recording.marks.findLast(({kind, at}) => /ACTION|ANSWER/.test(kind) && at >= this.actedAt && at <= time)?.text,
      other: this.story.difference && [other[0], this.name + other[1]],
    });
  }

  drawNotes(notes) {
    const same = notes[0] === this.firstNote ? Math.min(notes.length, this.notes.children.length) : 0;
    this.firstNote = notes[0];
    while (this.notes.children.length > same) this.notes.lastChild.remove();
    for (const {at, text} of notes.slice(same)) {
      const item = document.createElement('li');
      item.append(button(text, () => this.player.seek(at)));
      this.notes.append(item);
    }
    if (notes.length > same) {
      this.notes.style.minHeight = this.notes.lastChild.offsetHeight + 'px';
      this.notes.scrollTop = this.notes.lastChild.offsetTop;
    }
  }
}

/** Returns what is wrong with an address, or an empty text. */
function openInKernel(encoded) {
  try {
    return kernel.open(decodeURIComponent(encoded));
  } catch (invalid) {
    if (invalid instanceof URIError) return `'${encoded}' has a % that is not followed by the code of a character`;
    throw invalid;
  }
}

/** Before this time the founders only apply the entries that add them. */
const FIRST_MILLIS = 100;

const pair = ({name, title}) => [name, title];

const playground = new Playground();
