//! Writes, syncs and deletes snapshot files on another thread, as SteadySnapshots.java does.
use crate::load::Release;
use std::fs::{self, File};
use std::io::Write;
use std::sync::mpsc::{channel, Receiver, Sender};

pub const MAX_PENDING: usize = 64;
const FILE_BYTES: usize = 64;

pub struct Snapshots {
    jobs: Sender<Release>,
    finished: Receiver<Release>,
    pending: usize,
}

impl Snapshots {
    pub fn start(groups: usize) -> Snapshots {
        fs::create_dir_all("snap").unwrap();
        let (jobs, queued) = channel::<Release>();
        let (finish, finished) = channel();
        std::thread::spawn(move || {
            let mut latest = vec![None; groups];
            for release in queued {
                write_file(release);
                finish.send(release).unwrap();
                if let Some(replaced) = latest[release.group].replace(release) {
                    fs::remove_file(path(replaced)).unwrap();
                }
            }
        });
        Snapshots { jobs, finished, pending: 0 }
    }

    pub fn begin_file(&mut self, release: Release) {
        self.pending += 1;
        self.jobs.send(release).unwrap();
    }

    /// Returns a release whose file is durable. Waits for one if more than `max_pending` files are pending.
    pub fn next_finished(&mut self, max_pending: usize) -> Option<Release> {
        let release =
            if self.pending > max_pending { self.finished.recv().unwrap() } else { self.finished.try_recv().ok()? };
        self.pending -= 1;
        Some(release)
    }
}

fn write_file(release: Release) {
    let mut file = File::create(path(release)).unwrap();
    file.write_all(&[0; FILE_BYTES]).unwrap();
    file.sync_all().unwrap();
    File::open("snap").unwrap().sync_all().unwrap();
}

fn path(release: Release) -> String {
    format!("snap/{}-{}", release.group, release.index)
}
