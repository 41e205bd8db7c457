/** Offers what a visitor can do to the chosen member or to the group, and shows the answer to the last action. */
class ActionPanel {
  /** @param act called with an action of the Java class `Actions` */
  constructor(act) {
    this.act = act;
    this.title = cell('h2', '');
    this.about = cell('p', '');
    this.other = link('', '');
    this.buttons = part('div', 'buttons');
    this.answer = part('output', 'answer');
    this.element = part('div', 'actions');
    this.element.tabIndex = -1;
    this.element.append(this.title, this.about, this.other, this.buttons, this.answer);
  }

  /** @param other the text and the address of a link to the other end of the story, if it has two */
  draw({members, chosen, cut, isOver, answer, other}) {
    const member = members.find(({id}) => id === chosen);
    this.element.classList.toggle('chosen', Boolean(member));
    setText(this.title, member ? `Member ${chosen}` : 'The group');
    setText(this.about, about(member, members));
    setText(this.answer, answer ?? '');
    this.other.hidden = !other;
    if (other) {
      setText(this.other, other[0]);
      this.other.hash = other[1];
    }
    const repair = [...cut].some(Boolean) ? [['Repair all links', 'heal']] : [];
    this.offer(isOver ? [] : [...(member ? actionsOf(member, members, cut) : ACTIONS_OF_GROUP), ...repair]);
  }

  /* A button that stays keeps the focus. That of a button that goes moves to no other button, which a further key would press. */
  offer(offered) {
    const key = offered.join();
    if (key === this.offered) return;
    this.offered = key;
    const focused = this.buttons.contains(document.activeElement) && document.activeElement.value;
    const made = offered.map(([text, action]) => Object.assign(button(text, event => this.press(action, event)), {value: action}));
    this.buttons.replaceChildren(...made);
    if (focused) (made.find(({value}) => value === focused) ?? this.element).focus({preventScroll: true});
  }

  /* The second click of a double click may find another button in its place. */
  press(action, {detail}) {
    if (detail > 1 && action !== this.pressed) {
      this.element.focus({preventScroll: true});
    } else {
      this.pressed = action;
      this.act(action);
    }
  }
}

const ACTIONS_OF_GROUP = [['Write', 'write'], ['Read', 'read'], ['Add a member', 'change:+']];

function actionsOf({id, state, role}, members, cut) {
  const links = members.filter(other => other.id !== id).flatMap(other => [`${id}>${other.id}`, `${other.id}>${id}`]);
  const network = [
    ...(links.some(link => !cut.has(link)) ? [['Cut it off', 'isolate:' + id]] : []),
    ...(links.some(link => cut.has(link)) ? [['Connect it', 'reconnect:' + id]] : []),
  ];
  const removal = ['Remove it', 'change:-' + id];
  if (state === 'DOWN') return [['Start it', 'start:' + id], ...network, removal];
  return [
    ['Kill the process', 'kill:' + id],
    ['Cut the power', 'power:' + id],
    ...network,
    state === 'UP' ? ['Let its disk hang', 'stall:' + id] : ['Repair its disk', 'recover:' + id],
    ['Write here', 'write:' + id],
    ['Read here', 'read:' + id],
    removal,
    ...(role === 'LEADER' ? [] : [['Hand leadership to it', 'transfer:' + id], ['Let it campaign', 'campaign:' + id]]),
  ];
}

/** Returns what a member knows, or what the group agrees on. */
function about(member, members) {
  if (member) {
    const vote = member.vote ? `has voted for ${member.vote}` : 'has not voted';
    return `Term ${member.term}, ${vote} in it. Knows the members ${member.members}.`;
  }
  const leader = members.filter(({role, state}) => role === 'LEADER' && state !== 'DOWN').sort((a, b) => b.term - a.term)[0];
  return leader ? `Member ${leader.id} leads the members ${leader.members}.` : 'No member leads.';
}

function part(name, id) {
  return Object.assign(document.createElement(name), {id});
}

function button(text, onclick) {
  return Object.assign(cell('button', text), {type: 'button', onclick});
}

function link(text, address) {
  return Object.assign(cell('a', text), {href: '#' + address});
}

/** Leaves an equal text alone, so that a screen reader does not repeat it. */
function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}
