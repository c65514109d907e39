//! `hubctl mesh`, with the traffic that a file allows and stops.

use std::process::Stdio;

use multicluster_tests::{REVIEWS, SMALL, Scenario, binaries, step, texts};
use tokio::io::AsyncWriteExt as _;

use crate::security::support::{status, until};

/// Runs `hubctl mesh <line> -f -` with these bytes as its input. Returns the exit code, and all that it printed.
async fn mesh(scenario: &Scenario, line: &str, input: impl AsRef<[u8]>) -> (i32, String) {
    let mut command = tokio::process::Command::new(binaries().join("hubctl"));
    command.arg("--fleet").arg(scenario.path()).arg("mesh").args(line.split(' ')).args(["-f", "-"]);
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    child.stdin.take().unwrap().write_all(input.as_ref()).await.unwrap();

    let output = child.wait_with_output().await.unwrap();
    let (stdout, stderr) = texts(&output);
    (output.status.code().unwrap(), stderr + &stdout)
}

async fn expect(scenario: &Scenario, line: &str, input: &str, code: i32, text: &str) -> String {
    let (found, printed) = mesh(scenario, line, input).await;
    assert!(found == code && printed.contains(text), "mesh {line}: {found}: {printed}");
    printed
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_file_narrows_widens_and_removes_a_member() {
    let scenario = &Scenario::up(SMALL).await;
    let is_served = async || status(scenario, "east/web", REVIEWS).await == 200;
    until("the call works", is_served).await;

    step("the printed file is equal in every saved form");
    let original = scenario.ok(&["mesh", "get"]).await;
    let windows = format!("\u{feff}{}", original.replace('\n', "\r\n"));
    let utf16 = Vec::from_iter(windows.encode_utf16().flat_map(u16::to_le_bytes));
    for bytes in [original.as_bytes(), windows.as_bytes(), &utf16] {
        let (code, printed) = mesh(scenario, "diff", bytes).await;
        assert_eq!(code, 0, "{printed}");
    }

    step("a mistake changes nothing");
    let narrow = "mesh: demo\nmembers:\n- {cluster: east}\n- {cluster: west, scope: {mayExport: [shop]}}\n";
    expect(scenario, "apply -y", &narrow.replace("mayExport", "mayexport"), 1, "members[1].scope.mayexport").await;
    expect(scenario, "apply -y --prune", &narrow.replace("west", "wset"), 1, "wset is not a member").await;
    expect(scenario, "apply -y --prune", "", 1, "hint: ").await;
    expect(scenario, "apply", narrow, 1, "pass -y").await;
    expect(scenario, "apply --dry-run", narrow, 0, "narrows the scope of west").await;
    assert_eq!(scenario.ok(&["mesh", "get"]).await, original);

    step("only the reviewed version is changed");
    let version = async || {
        let printed = expect(scenario, "diff", narrow, 1, "~ scope west: mayExport * -> shop").await;
        format!("apply -y --if-version {}", printed.split_whitespace().last().unwrap())
    };
    let outdated = version().await;
    scenario.ok(&["quota", "set", "east", "--exports", "7"]).await;
    expect(scenario, &outdated, narrow, 1, "has changed since").await;
    let current = version().await;
    scenario.ok(&["drain", "east"]).await;
    expect(scenario, &current, narrow, 0, "changes applied: 1").await;
    until("the export is withdrawn", async || !is_served().await).await;
    expect(scenario, "diff", narrow, 0, "version: ").await;

    step("the earlier file undoes the change, but not the drain");
    expect(scenario, "apply -y", &original, 0, "quota east: exports 7 -> default").await;
    until("the call works again", is_served).await;
    expect(scenario, "diff", &original, 0, "version: ").await;
    assert!(!scenario.ok(&["audit"]).await.contains("undrain"));

    step("a revocation does not succeed while an entry admits the cluster");
    let entry = "joins: [{cluster: north, issuer: 'https://north.invalid', scope: unrestricted}]";
    expect(scenario, "apply -y", &format!("mesh: demo\n{entry}\n"), 0, "+ join entry north").await;
    let refused = scenario.fails(&["trust", "revoke", "north"]).await;
    assert!(refused.contains("north can still join through its entry"), "{refused}");

    step("a removal needs --prune, consent, and here --force");
    let without_west = "mesh: demo\nmembers: [{cluster: east}]\n";
    expect(scenario, "diff", without_west, 1, "? member west").await;
    expect(scenario, "apply -y", without_west, 0, "nothing needed to change").await;
    expect(scenario, "apply --prune", without_west, 1, "removes the member west").await;
    expect(scenario, "apply --prune -y", without_west, 1, "only west exports default/reviews").await;
    expect(scenario, "apply --prune -y --force", without_west, 0, "- member west").await;
    until("west is gone", async || !is_served().await).await;
    expect(scenario, "apply -y", &original, 1, "west was removed").await;
}
