//! Long-lived flows that record when data arrived, so that a test can measure the effect of a fault.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use fleet::echo::pb::EchoRequest;
use fleet::echo::pb::echo_client::EchoClient;
use parking_lot::Mutex;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::runtime::Handle;
use tokio::task::JoinHandle;
use tokio::time::{Instant, interval, sleep};
use tokio_stream::StreamExt;
use tokio_stream::wrappers::IntervalStream;
use tonic::transport::Endpoint;

/// Interval between the messages of a flow that does not wait for echoes.
const MESSAGE_INTERVAL: Duration = Duration::from_millis(50);
/// What arrives within this time counts as one arrival.
const ARRIVAL_RESOLUTION: Duration = Duration::from_millis(10);

/// One running flow. Dropping it ends it.
#[derive(Debug)]
pub struct LongFlow {
    /// Its name in messages.
    pub name: &'static str,
    record: Arc<Mutex<FlowRecord>>,
    task: JoinHandle<()>,
}

#[derive(Debug, Default)]
struct FlowRecord {
    /// When data arrived, and how many bytes.
    arrivals: Vec<(Instant, u64)>,
    /// Why it ended, if it did.
    ended: Option<String>,
}

impl LongFlow {
    /// TCP to an echo server: a numbered message every 50 ms; echoes must arrive in order.
    pub fn tcp(on: &Handle, to: SocketAddr) -> Self {
        Self::start(on, "TCP, every 50 ms", |recorder| async move {
            let mut stream = dial(to).await?;
            let (mut reading, mut writing) = stream.split();
            let send = async {
                let mut ticks = interval(MESSAGE_INTERVAL);
                for number in 0_u64.. {
                    ticks.tick().await;
                    writing.write_u64(number).await.map_err(|error| format!("sending: {error}"))?;
                }
                Ok(())
            };
            let receive = async {
                for number in 0_u64.. {
                    let echoed = reading.read_u64().await.map_err(|error| format!("receiving: {error}"))?;
                    if echoed != number {
                        return Err(format!("{echoed} arrived in place of {number}"));
                    }
                    recorder.arrived(8);
                }
                Ok(())
            };
            tokio::try_join!(send, receive).map(|_| ())
        })
    }

    /// TCP to an echo server, in lockstep: the next message is sent 50 ms after the last echo, so that no new data
    /// triggers the recovery of a stalled flow.
    pub fn lockstep(on: &Handle, to: SocketAddr) -> Self {
        Self::start(on, "TCP in lockstep", |recorder| async move {
            let mut stream = dial(to).await?;
            for number in 0_u64.. {
                stream.write_u64(number).await.map_err(|error| format!("sending: {error}"))?;
                let echoed = stream.read_u64().await.map_err(|error| format!("receiving: {error}"))?;
                if echoed != number {
                    return Err(format!("{echoed} arrived in place of {number}"));
                }
                recorder.arrived(8);
                sleep(MESSAGE_INTERVAL).await;
            }
            Ok(())
        })
    }

    /// A gRPC stream in both directions, a message every 50 ms.
    pub fn grpc(on: &Handle, to: SocketAddr, host: &str) -> Self {
        let origin = format!("http://{host}:{}", to.port());
        Self::start(on, "gRPC stream", |recorder| async move {
            let origin = origin.parse().map_err(|error| format!("{error}"))?;
            let endpoint = Endpoint::from_shared(format!("http://{to}")).map_err(|error| error.to_string())?;
            let channel = endpoint.origin(origin).connect().await.map_err(|error| format!("connecting: {error:?}"))?;
            let message = EchoRequest { message: "ping".to_owned(), count: 1 };
            let messages = IntervalStream::new(interval(MESSAGE_INTERVAL)).map(move |_| message.clone());
            let answer = EchoClient::new(channel).bidi_stream(messages).await;
            let mut answers = answer.map_err(|status| status.to_string())?.into_inner();
            while let Some(message) = answers.next().await {
                message.map_err(|status| status.to_string())?;
                recorder.arrived(1);
            }
            Err("the server ended the stream".to_owned())
        })
    }

    /// An endless download over HTTP/1.1, at full speed.
    pub fn bulk(on: &Handle, to: SocketAddr, host: &str) -> Self {
        let request = format!("GET /bytes/{} HTTP/1.1\r\nHost: {host}:{}\r\n\r\n", 16_u64 << 30, to.port());
        Self::start(on, "bulk", |recorder| async move {
            let mut stream = dial(to).await?;
            stream.write_all(request.as_bytes()).await.map_err(|error| format!("sending: {error}"))?;
            let mut buffer = vec![0; 64 << 10];
            loop {
                match stream.read(&mut buffer).await {
                    Ok(0) => return Err("the server ended the download".to_owned()),
                    Ok(count) => recorder.arrived(count as u64),
                    Err(error) => return Err(format!("receiving: {error}")),
                }
            }
        })
    }

    fn start<F>(on: &Handle, name: &'static str, flow: impl FnOnce(FlowRecorder) -> F) -> Self
    where
        F: Future<Output = Result<(), String>> + Send + 'static,
    {
        let record = Arc::new(Mutex::new(FlowRecord::default()));
        let (running, noted) = (flow(FlowRecorder(Arc::clone(&record))), Arc::clone(&record));
        let task = on.spawn(async move {
            let outcome = running.await;
            noted.lock().ended = Some(outcome.err().unwrap_or_default());
        });
        Self { name, record, task }
    }

    /// Why it has ended; `None` while it lives.
    pub fn ended(&self) -> Option<String> {
        self.record.lock().ended.clone()
    }

    /// How many times data arrived.
    pub fn arrivals(&self) -> usize {
        self.record.lock().arrivals.len()
    }

    /// From a moment until data arrived; `None` if none has.
    pub fn first_after(&self, moment: Instant) -> Option<Duration> {
        let first = |(at, _): &(Instant, u64)| (*at >= moment).then(|| at.duration_since(moment));
        self.record.lock().arrivals.iter().find_map(first)
    }

    /// The longest time between two arrivals since a moment.
    pub fn longest_gap(&self, since: Instant) -> Duration {
        let record = self.record.lock();
        let mut times: Vec<Instant> = record.arrivals.iter().map(|(at, _)| *at).filter(|at| *at >= since).collect();
        times.insert(0, since);
        times.push(Instant::now());
        times.windows(2).map(|pair| pair[1].duration_since(pair[0])).max().unwrap_or_default()
    }

    /// Megabits per second that arrived between two moments.
    pub fn goodput(&self, from: Instant, to: Instant) -> f64 {
        let record = self.record.lock();
        let bytes: u64 = record.arrivals.iter().filter(|(at, _)| *at >= from && *at < to).map(|(_, bytes)| bytes).sum();
        bytes as f64 * 8.0 / 1e6 / to.duration_since(from).as_secs_f64()
    }
}

impl Drop for LongFlow {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Records the arrivals of a flow.
struct FlowRecorder(Arc<Mutex<FlowRecord>>);

impl FlowRecorder {
    fn arrived(&self, bytes: u64) {
        let now = Instant::now();
        let mut record = self.0.lock();
        match record.arrivals.last_mut() {
            Some((at, sum)) if now.duration_since(*at) < ARRIVAL_RESOLUTION => *sum += bytes,
            _ => record.arrivals.push((now, bytes)),
        }
    }
}

async fn dial(to: SocketAddr) -> Result<TcpStream, String> {
    let stream = TcpStream::connect(to).await.map_err(|error| format!("connecting: {error}"))?;
    stream.set_nodelay(true).map_err(|error| error.to_string())?;
    Ok(stream)
}
