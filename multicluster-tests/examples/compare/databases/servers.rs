//! The application behind our sidecar and behind Envoy: PostgreSQL, Redis, and an echo for WebSockets and gRPC.

use std::os::unix::fs::PermissionsExt;
use std::path::Path;

pub(super) const POSTGRES_PORT: u16 = 5432;
pub(super) const REDIS_PORT: u16 = 6379;
pub(super) const WEBSOCKET_PORT: u16 = 9083;
pub(super) const GRPC_PORT: u16 = 9084;
pub(super) const ACCOUNTS: u32 = 100_000;

/// Writes the script of the servers, and returns the fields of their workload in a fleet file.
pub(crate) fn workload(files: &Path) -> String {
    let here = files.display();
    let echo = multicluster_tests::binaries().join("isthmus-playground");
    let echo = echo.display();
    // nginx starts last, so the setup's first answer shows that the tables exist.
    let script = format!(
        r#"set -e
PATH=$PATH:$(echo /usr/lib/postgresql/*/bin | tr ' ' :)
data={here}/$1
install -d -o nobody "$data"
cd "$data"
as="setpriv --reuid=nobody --regid=nogroup --clear-groups"
$as initdb -D "$data" -U app --auth trust --no-sync --no-locale
echo 'host all all all trust' >pg_hba.conf
$as postgres --single -F -D "$data" postgres <<SQL
CREATE TABLE accounts AS SELECT id, 0 AS balance, repeat('x', 84) AS filler FROM generate_series(1, {ACCOUNTS}) id
ALTER TABLE accounts ADD PRIMARY KEY (id)
CREATE TABLE imported (line text)
SQL
$as postgres -F -D "$data" -h '*' -k '' -p {POSTGRES_PORT} -c max_connections=200 -c log_min_messages=panic &
redis-server --port {REDIS_PORT} --protected-mode no --save '' --set-proc-title no &
{echo} echo --port=ws=http:0.0.0.0:{WEBSOCKET_PORT} --port=stream=grpc:0.0.0.0:{GRPC_PORT} &
exec nginx -c {here}/nginx.conf -g "pid {here}/$1.pid;"
"#
    );
    std::fs::write(files.join("servers.sh"), script).expect("written");
    // PostgreSQL does not run as root.
    std::fs::set_permissions(files, std::fs::Permissions::from_mode(0o755)).expect("the directory is ours");

    let ports = [
        ("http", 9080, "http"),
        ("postgres", POSTGRES_PORT, "tcp"),
        ("redis", REDIS_PORT, "tcp"),
        ("websocket", WEBSOCKET_PORT, "http"),
        ("stream", GRPC_PORT, "grpc"),
    ];
    let ports = ports.map(|(name, port, protocol)| format!("{{name: {name}, port: {port}, protocol: {protocol}}}"));
    format!("command: [sh, {here}/servers.sh, '{{pod}}'], ports: [{}]", ports.join(", "))
}
