/* Shows a recorded run: where it broke a rule, or from the start. */
{
  const recording = new Recording();
  recording.add(JSON.parse(document.getElementById('recording').textContent));
  new Player(recording).showRecorded();
}
