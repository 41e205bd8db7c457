//! The commands of SteadyWorker.java on raft-engine.
mod load;
mod purger;
mod snapshots;

use load::{Append, Load, Release, WRITES_PER_PERIOD};
use purger::Purger;
use raft::eraftpb::Entry;
use raft_engine::{Command, Config, Engine, LogBatch, MessageExt, ReadableSize};
use snapshots::{Snapshots, MAX_PENDING};
use std::{fs, sync::Arc, time::Instant};

/// These writes have 64 MiB of payload, and fill about one file.
const WRITES_PER_PURGE: usize = WRITES_PER_PERIOD / 4;
const MAX_READ_BYTES: usize = 1 << 20;
/// raft-engine allocates for the whole range of a read, so a range has no more entries than can fit.
const MAX_READ_ENTRIES: u64 = 2048;
const EXPECTED: &str = "expected";

struct Entries;
impl MessageExt for Entries {
    type Entry = Entry;
    fn index(entry: &Entry) -> u64 {
        entry.index
    }
}

fn main() {
    // A failure on any thread invalidates the measurement.
    std::panic::set_hook(Box::new(|failure| {
        eprintln!("{failure}");
        std::process::exit(1);
    }));
    let mut worker = Worker::open(std::env::args().nth(1).unwrap().parse().unwrap());
    for line in std::io::stdin().lines() {
        let start = Instant::now();
        let results = worker.run(&line.unwrap());
        let nanos = start.elapsed().as_nanos();
        println!("= {nanos} {}", results.iter().map(u64::to_string).collect::<Vec<_>>().join(" "));
    }
}

struct Worker {
    log: Arc<Engine>,
    batch: LogBatch,
    load: Load,
    snapshots: Snapshots,
    purger: Purger,
}

impl Worker {
    fn open(groups: usize) -> Worker {
        let config = Config {
            dir: "log".into(),
            // The payloads are random.
            batch_compression_threshold: ReadableSize(0),
            // The size of Keel's segments.
            target_file_size: ReadableSize::mb(64),
            // With the default of 10 GiB, raft-engine would never rewrite an entry during the benchmark.
            purge_threshold: ReadableSize::mb(if groups > 1000 { 768 } else { 512 }),
            ..Default::default()
        };
        let log = Arc::new(Engine::open(config).unwrap());
        let purger = Purger::start(log.clone());
        Worker { log, batch: LogBatch::default(), load: Load::new(groups), snapshots: Snapshots::start(groups), purger }
    }

    fn run(&mut self, line: &str) -> Vec<u64> {
        let words: Vec<&str> = line.split(' ').collect();
        let number = |position: usize| words[position].parse::<usize>().unwrap();
        match words[0] {
            "populate" => vec![self.populate()],
            "write" => self.write(number(1), number(2), words[3]),
            "read" => vec![self.read(number(1), number(2))],
            "heap" => vec![anonymous_memory_bytes()],
            "record" => vec![self.record_indexes()],
            "check" => vec![self.check(number(1))],
            _ => panic!("unknown command: {line}"),
        }
    }

    fn populate(&mut self) -> u64 {
        let mut bytes = 0;
        for group in 0..self.load.groups() {
            let append = self.load.first_append(group);
            bytes += self.append(append);
            self.log.write(&mut self.batch, group + 1 == self.load.groups()).unwrap();
        }
        bytes
    }

    fn write(&mut self, count: usize, writes_per_sync: usize, snapshot_mode: &str) -> Vec<u64> {
        let mut nanos = Vec::with_capacity(count);
        let mut bytes = 0;
        for i in 1..=count {
            let start = Instant::now();
            if snapshot_mode != "never" {
                self.release(snapshot_mode);
            }
            for append in self.load.next_appends() {
                bytes += self.append(append);
            }
            self.log.write(&mut self.batch, i % writes_per_sync == 0 || i == count).unwrap();
            nanos.push(start.elapsed().as_nanos() as u64);
        }
        self.compact_finished(0);
        self.log.write(&mut self.batch, true).unwrap();
        nanos.sort_unstable();
        vec![bytes, nanos[count * 99 / 100], nanos[count - 1]]
    }

    fn release(&mut self, snapshot_mode: &str) {
        if self.load.writes() % WRITES_PER_PURGE == 0 {
            self.purger.wake();
        }
        let mut releases = self.load.next_releases();
        // One request for each write, so that the snapshot files do not delay the writer.
        releases.extend(self.purger.requests().find_map(|group| self.load.requested_release(group)));
        for release in releases {
            match snapshot_mode {
                "files" => self.snapshots.begin_file(release),
                "no-files" => self.compact(release),
                _ => panic!("unknown mode of snapshots: {snapshot_mode}"),
            }
        }
        self.compact_finished(MAX_PENDING);
    }

    fn compact_finished(&mut self, max_pending: usize) {
        while let Some(release) = self.snapshots.next_finished(max_pending) {
            self.compact(release);
        }
    }

    fn compact(&mut self, Release { group, index }: Release) {
        self.batch.add_command(region(group), Command::Compact { index: index + 1 });
    }

    fn append(&mut self, Append { group, first, count }: Append) -> u64 {
        let entries: Vec<Entry> = (first..first + count)
            .map(|index| Entry {
                index,
                term: 1,
                data: self.load.payload(group, index).to_vec().into(),
                ..Default::default()
            })
            .collect();
        self.batch.add_entries::<Entries>(region(group), &entries).unwrap();
        // The commit index, in place of Keel's hard state.
        self.batch.put(region(group), b"s".to_vec(), (first - 1).to_le_bytes().to_vec()).unwrap();
        entries.iter().map(|entry| entry.data.len() as u64).sum()
    }

    fn read(&self, first_group: usize, step: usize) -> u64 {
        (first_group..self.load.active_groups())
            .step_by(step)
            .map(|group| self.read_group(group, self.load.first_index(group), self.load.last_index(group)))
            .sum()
    }

    fn read_group(&self, group: usize, first: u64, last: u64) -> u64 {
        let mut bytes = 0;
        let mut next = first;
        while next <= last {
            let mut entries = Vec::new();
            let end = (last + 1).min(next + MAX_READ_ENTRIES);
            self.log.fetch_entries_to::<Entries>(region(group), next, end, Some(MAX_READ_BYTES), &mut entries).unwrap();
            for entry in entries {
                let correct = entry.index == next && entry.data == self.load.payload(group, next);
                assert!(correct, "group {group} has a wrong entry at index {next}");
                bytes += entry.data.len() as u64;
                next += 1;
            }
        }
        bytes
    }

    fn record_indexes(&self) -> u64 {
        let line = |group| format!("{} to {}\n", self.load.first_index(group), self.load.last_index(group));
        fs::write(EXPECTED, (0..self.load.groups()).map(line).collect::<String>()).unwrap();
        self.load.checksum()
    }

    fn check(&self, step: usize) -> u64 {
        let expected = fs::read_to_string(EXPECTED).unwrap();
        for (group, line) in expected.lines().enumerate() {
            let (first, last) = line.split_once(" to ").unwrap();
            let (first, last): (u64, u64) = (first.parse().unwrap(), last.parse().unwrap());
            // Released entries that return after a restart are no loss.
            assert!(self.log.first_index(region(group)).unwrap() <= first, "group {group} lacks entry {first}");
            assert_eq!(self.log.last_index(region(group)), Some(last), "the last index of group {group}");
            if group % step == 0 {
                self.read_group(group, first, last);
            }
        }
        expected.lines().count() as u64
    }
}

/// Returns raft-engine's id of a group.
fn region(group: usize) -> u64 {
    group as u64 + 1
}

fn anonymous_memory_bytes() -> u64 {
    let status = fs::read_to_string("/proc/self/status").unwrap();
    let kib = status.split_once("RssAnon:").unwrap().1.split_whitespace().next().unwrap();
    kib.parse::<u64>().unwrap() << 10
}
