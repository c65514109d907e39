//! The phases of a controller.

use std::time::Instant;

use super::rate::MeanRtt;

#[derive(Debug, Clone)]
pub(super) enum Phase {
    /// The window doubles.
    Startup {
        /// The last rate that was a quarter more than the one before.
        best: f64,
        /// Number of rounds since `best` last grew.
        flat: u32,
    },
    /// The queue drains.
    Drain(Drain),
    Cruise {
        /// Rounds until the next bandwidth probe.
        left: u32,
        /// The rate at the start of the phase.
        from: f64,
    },
    ProbeUp {
        rounds: u32,
        /// The rate at the start of the phase.
        from: f64,
        /// The factor of growth that shows more bandwidth.
        required_growth: f64,
        /// The probe before found more bandwidth.
        repeated: bool,
    },
}

#[derive(Debug, Clone)]
pub(super) struct Drain {
    pub(super) window: u64,
    /// Probes the minimum RTT.
    pub(super) probes_rtt: bool,
    /// After startup.
    pub(super) after_startup: bool,
    /// When the bytes in flight had fallen to the window.
    pub(super) drained_at: Option<Instant>,
    /// RTTs of packets that were sent since.
    pub(super) rtt: MeanRtt,
    /// The bytes of these packets.
    pub(super) acked: u64,
}

impl Phase {
    /// As in [`super::CongestionSnapshot`].
    pub(super) fn as_str(&self) -> &'static str {
        match self {
            Self::Startup { .. } => "startup",
            Self::Drain(_) => "low",
            Self::Cruise { .. } => "cruise",
            Self::ProbeUp { .. } => "up",
        }
    }
}
