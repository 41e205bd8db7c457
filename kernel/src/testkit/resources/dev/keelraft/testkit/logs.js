const CELL_WIDTH = 47;

/** Draws the end of each member's log as a table: one row for each member, one column for each index. */
class Logs {
  constructor(table, onMember) {
    this.table = table;
    this.onMember = onMember;
    this.key = '';
  }

  draw(recording, time) {
    const members = recording.membersAt(time);
    const columns = Math.max(4, Math.floor((this.table.parentElement.clientWidth - 110) / CELL_WIDTH));
    const last = Math.max(columns, ...members.map(member => member.last));
    const first = last - columns + 1;
    const key = first + '/' + columns + members.map(member => [member.id, member.at, member.log.length, member.term, member.commit,
      member.applied, member.durable, member.last, member.state, member.role]).join('/');
    if (key === this.key) return;
    this.key = key;
    const head = document.createElement('tr');
    head.append(cell('th', 'index'));
    for (let index = first; index <= last; index++) head.append(cell('th', index));
    const rows = members.map(member => {
      const row = document.createElement('tr');
      row.append(cell('th', `${member.id} ${TROUBLES[member.state] || ROLES[member.role]}`));
      const saved = Math.min(member.first - 1, last) - first + 1;
      if (saved > 0) row.append(snapshot(member.first - 1, saved));
      for (let index = Math.max(first, member.first); index <= last; index++) row.append(entry(member, index));
      return row;
    });
    const top = document.createElement('thead'), body = document.createElement('tbody');
    top.append(head);
    body.append(...rows);
    this.table.replaceChildren(top, body);
  }
}

function cell(name, text) {
  const made = document.createElement(name);
  made.textContent = text;
  return made;
}

function snapshot(last, columns) {
  const made = cell('td', columns > 2 ? `snapshot up to ${last}` : '…');
  made.colSpan = columns;
  made.className = 'compacted';
  made.title = `entries up to ${last} are only in the snapshot`;
  return made;
}

function entry(member, index) {
  if (index > member.last) return cell('td', '');
  const [term, text] = member.log[index - member.from] || [0, '?'];
  const made = cell('td', text || '–');
  const states = ['entry', index <= member.durable && 'durable', index <= member.commit && 'committed',
    index <= member.applied && 'applied'].filter(Boolean);
  made.className = states.join(' ');
  made.style.setProperty('--hue', hue(term));
  made.title = `${index}: ${text || 'no command'}, term ${term}, ${states.slice(1).join(', ') || 'not durable'}`;
  return made;
}
