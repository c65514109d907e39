//! Random faults against real hub processes, while clients record what they see. `docs/development/hub-testing.md` describes the
//! faults, the checks and the environment variables. Start reading at `mixes`.

mod checks;
mod client;
mod disk;
mod faults;
mod history;
mod hub;
mod ledger;
mod linearizability;
mod member;
mod mixes;
mod network;
mod node;
mod recovery;
mod sandbox;
mod sensitivity;
mod summary;
mod traffic;
mod watch_checks;
mod watcher;
