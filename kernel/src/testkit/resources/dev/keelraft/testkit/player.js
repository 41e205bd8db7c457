const STILL = matchMedia('(prefers-reduced-motion: reduce)').matches;
const DARK = matchMedia('(prefers-color-scheme: dark)');
const SHOWN_EVENTS = 9;

/** How long a search for the next event goes on where nothing happens but heartbeats. */
const QUIET_MILLIS = 2000;

/** Moves time, and draws everything at that time. */
class Player {
  /**
   * @param source has `advance(time)`, which continues the run up to a time and returns false if it has ended; without a
   *     source the recording is complete
   */
  constructor(recording, source) {
    const part = id => document.getElementById(id);
    Object.assign(this, {recording, source, time: 0, chosen: 0, playing: false, heldUntil: 0, watchers: []});
    this.stage = new Stage(part('stage'), id => this.choose(id), (from, to) => this.onLink && this.onLink(from, to));
    this.logs = new Logs(part('log'));
    this.timeline = new Timeline(part('timeline'), part('cursor'), time => this.seek(time));
    this.parts = {play: part('play'), clock: part('clock'), speed: part('speed'), pace: part('pace'), events: part('events'),
      violation: part('violation')};
    part('back').onclick = () => this.step(-1);
    part('next').onclick = () => this.step(1);
    part('play').onclick = () => this.toggle();
    part('in').onclick = () => this.timeline.zoom(.6, this.time);
    part('out').onclick = () => this.timeline.zoom(1.6, this.time);
    this.parts.speed.oninput = () => this.showPace();
    // A browser may press the focused button when the space key comes up.
    for (const type of ['keydown', 'keyup']) document.addEventListener(type, event => this.press(event));
    requestAnimationFrame(now => this.frame(now, now));
  }

  /** These keys mean the same wherever the focus is. Enter presses a button, or chooses a member or a link. */
  press(event) {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const onTimeline = event.target.id === 'timeline';
    const action = {
      ' ': () => this.play(!this.playing),
      ArrowLeft: () => this.step(-1),
      ArrowRight: () => this.step(1),
      ArrowUp: onTimeline && (() => this.changePace(1)),
      ArrowDown: onTimeline && (() => this.changePace(-1)),
      '+': () => this.changePace(1),
      '-': () => this.changePace(-1),
      Home: () => this.seek(0),
    }[event.key];
    if (!action) return;
    event.preventDefault();
    if (event.type === 'keydown') action();
  }

  changePace(steps) {
    this.parts.speed.stepUp(steps);
    this.showPace();
  }

  /** Opens a complete recording where it has broken a rule, or else at its first message. */
  showRecorded() {
    const violation = this.recording.violation(), [first] = this.recording.messages;
    this.setPace(violation ? 20 : 250);
    this.timeline.from = 0;
    this.timeline.span = violation ? 1500 : 4000;
    this.seek(violation ? violation.at : first ? first.at : this.recording.end);
  }

  /** Returns how many milliseconds of the group pass in a second. */
  millisPerSecond() {
    return 2 * 10 ** (this.parts.speed.value / 10);
  }

  setPace(millisPerSecond) {
    this.parts.speed.value = Math.round(10 * Math.log10(millisPerSecond / 2));
    this.showPace();
  }

  showPace() {
    const pace = this.millisPerSecond();
    this.parts.pace.textContent = pace > 950 ? `${(pace / 1000).toFixed(0)} × real time` : `1/${(1000 / pace).toFixed(0)} of real time`;
  }

  play(on) {
    this.playing = on;
    this.heldUntil = 0;
    if (on && !this.source && this.time >= this.recording.end) this.time = 0;
    this.showPlay();
  }

  showPlay() {
    this.parts.play.textContent = this.isHeld ? 'Continue' : this.playing ? 'Pause' : 'Play';
  }

  /** Stops or continues; a reader who is done with a text continues at once. */
  toggle() {
    this.play(this.isHeld || !this.playing);
  }

  /** Stops time for a moment, so that there is time to read. */
  hold(millis) {
    this.heldUntil = performance.now() + millis;
  }

  choose(id) {
    this.chosen = this.chosen === id ? 0 : id;
    this.watchers.forEach(watch => watch());
  }

  seek(time) {
    this.time = Math.min(time, this.recording.end);
    this.heldUntil = 0;
  }

  /** Goes to the next or the previous event. */
  step(direction) {
    this.play(false);
    const {recording, source} = this, limit = recording.end + QUIET_MILLIS;
    let to = recording.neighbour(this.time, direction);
    while (to === undefined && direction > 0 && source && recording.end < limit && source.advance(recording.end + 10)) {
      to = recording.neighbour(this.time, direction);
    }
    if (to !== undefined || direction > 0) this.time = to === undefined ? recording.end : to;
  }

  frame(now, before) {
    requestAnimationFrame(later => this.frame(later, now));
    const isHeld = this.playing && now < this.heldUntil;
    if (isHeld !== this.isHeld) {
      this.isHeld = isHeld;
      this.showPlay();
    }
    if (this.playing && !isHeld) {
      this.move(this.time + Math.min(100, now - before) * this.millisPerSecond() / 1000);
    }
    this.draw();
  }

  move(to) {
    const goesOn = this.source && this.source.advance(Math.floor(to));
    const {marks} = this.recording;
    let place = placeAfter(marks, this.time);
    while (place < marks.length && marks[place].kind !== 'NOTE') place++;
    const note = marks[place];
    if (note && note.at <= to) {
      this.time = note.at;
      this.hold(STILL ? 0 : 900 + 38 * note.text.length);
      return;
    }
    this.time = goesOn ? to : Math.min(to, this.recording.end);
    if (!goesOn && this.time >= this.recording.end) this.play(false);
  }

  draw() {
    const {recording, time, parts} = this;
    this.stage.draw(recording, time, this.chosen, Boolean(this.source));
    this.logs.draw(recording, time);
    this.timeline.draw(recording, time);
    parts.clock.textContent = `${(time / 1000).toFixed(time < 100000 ? 3 : 1)} s`;
    this.drawEvents();
    this.watchers.forEach(watch => watch());
  }

  drawEvents() {
    const {recording, time, parts} = this;
    const found = recentEvents(recording, time, SHOWN_EVENTS);
    const key = found.map(event => event.at + event.text).join();
    if (key === this.events) return;
    this.events = key;
    parts.events.replaceChildren(...found.map(({at, text, isBad}) => {
      const item = document.createElement('li'), when = document.createElement('time');
      when.textContent = (at / 1000).toFixed(3);
      item.append(when, cell('span', text));
      item.className = isBad ? 'bad' : '';
      return item;
    }));
    const violation = recording.violation();
    parts.violation.hidden = !violation || violation.at > time;
    if (!parts.violation.hidden) {
      const [rule, ...rest] = violation.text.split(': ');
      const name = rule === 'NO_FAILURE' ? 'members must work without errors' : rule.toLowerCase().replaceAll('_', ' ');
      parts.violation.replaceChildren(cell('b', 'Broken rule: ' + name), rest.join(': '));
    }
  }
}

const WORDS = {
  LEADS: mark => `${mark.member} leads term ${mark.text}`,
  COMMIT: mark => `index ${mark.text} is committed`,
  FAULT: mark => `fault: ${mark.text.toLowerCase().replaceAll('_', ' ')}${mark.member ? ' of ' + mark.member : ''}`,
  VIOLATION: () => 'a rule is broken',
  ACTION: mark => mark.text,
  ANSWER: mark => mark.text,
};

/** Returns the last events up to a time in words, the newest first. */
function recentEvents({marks, messages}, time, count) {
  const found = [];
  let i = placeAfter(marks, time) - 1, j = placeAfter(messages, time) - 1;
  while (found.length < count && (i >= 0 || j >= 0)) {
    if (i >= 0 && (j < 0 || marks[i].at >= messages[j].at)) {
      const mark = marks[i--];
      if (mark.kind !== 'NOTE') {
        const words = WORDS[mark.kind] || (({member, text}) => `${member} ${text}`);
        found.push({at: mark.at, text: words(mark), isBad: /VIOLATION|STOP|POWER_LOSS/.test(mark.kind)});
      }
    } else {
      const {at, type, member, other, text, lost, until} = messages[j--];
      if (type.startsWith('HEARTBEAT')) continue;
      found.push({at, text: `${member} → ${other}: ${text}${lost && until <= time ? ' (lost)' : ''}`, isBad: false});
    }
  }
  return found;
}
