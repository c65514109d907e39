// A real fleet on this machine, with `hubctl dashboard`.

import assert from "node:assert/strict";
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type IncomingMessage, type OutgoingHttpHeaders, request } from "node:http";
import { tmpdir } from "node:os";
import { delimiter, dirname, join, resolve } from "node:path";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { promisify } from "node:util";
import { ROOT } from "../../scripts/bundle";

const DASHBOARD = "hubctl dashboard --no-browser --port 0";

/** Sends a GET request, and returns the status of the response. */
export type Client = (url: string, headers?: OutgoingHttpHeaders) => Promise<number>;

/** Call `down` at the end, even if `up` failed. */
export class Fleet {
  private readonly program = hubctlPath();
  private readonly directory = mkdtempSync(join(tmpdir(), "isthmus-console-"));
  /** The process groups that `down` ends. */
  private readonly children: ChildProcess[] = [];
  /** The table of processes. It is read once, because `fleet status` fails while a process is down. */
  private status?: string;

  async up(file: string): Promise<void> {
    // The fleet's processes are not children of this one, so an interrupt would leave them running.
    for (const signal of ["SIGINT", "SIGTERM"]) {
      process.once(signal, () => void this.down().finally(() => process.exit(1)));
    }
    await this.run(["fleet", "up", "--file", file, "--dir", this.directory]);
  }

  async down(): Promise<void> {
    for (const child of this.children.splice(0)) stop(child);
    if (existsSync(join(this.directory, "fleet.json"))) await this.run(["fleet", "down", this.directory]);
    rmSync(this.directory, { recursive: true, force: true });
  }

  /** Runs a command on this fleet, and returns its output. */
  hubctl(...words: string[]): Promise<string> {
    return this.run(["--fleet", this.directory, ...words]);
  }

  /** Starts the console with the files of dist/, and returns its address with the token. */
  dashboard(): Promise<string> {
    return address(this.start(DASHBOARD).stdout);
  }

  /** Like `dashboard`, on a machine that has a copy of the hub's credential, and knows no cluster. */
  dashboardOfHub(): Promise<string> {
    const home = join(this.directory, "elsewhere");
    cpSync(join(this.directory, "operator.json"), join(home, "credential.json"));

    const environment = 'env -u ISTHMUS_FLEET ISTHMUS_FLEETS="$1/fleets" XDG_CONFIG_HOME="$1"';
    return address(this.start(`${environment} ${DASHBOARD} --operator "$1/credential.json"`, home).stdout);
  }

  /** Kills or starts all processes of a cluster. */
  async cluster(action: "kill" | "start", cluster: string): Promise<void> {
    this.status ??= await this.hubctl("fleet", "status");
    const rows = this.status.split("\n").filter((row) => row.startsWith(`${cluster}/`));
    for (const [name = ""] of rows.map((row) => row.split(" "))) await this.hubctl("fleet", action, name);
  }

  /** Runs a command line in Bash as a user would paste it, with this fleet selected. It runs until `down` at most. */
  start(line: string, ...parameters: string[]) {
    const child = spawn("bash", ["-c", line, "bash", ...parameters], {
      env: {
        ...process.env,
        PATH: [dirname(this.program), process.env.PATH].join(delimiter),
        ISTHMUS_FLEET: this.directory,
        ISTHMUS_CONSOLE_DIR: join(ROOT, "dist"),
      },
      stdio: ["ignore", "pipe", "inherit"],
      detached: true,
    });
    this.children.push(child);
    return child;
  }

  /** Starts a second agent from a copy of a member's data, as after restoring a backup. */
  startCopy(cluster: string, mesh: string): void {
    const path = (name: string) => join(this.directory, `copy-of-${cluster}`, name);
    cpSync(join(this.directory, cluster, "agent"), path("data"), { recursive: true });
    mkdirSync(path("manifests"));

    const listen = { discovery: "127.0.0.1:0", ca: "127.0.0.1:0", admin: "127.0.0.1:0" };
    const config = { cluster, mesh_id: mesh, data_dir: path("data"), source: { directory: path("manifests") }, listen };
    writeFileSync(path("agent.yaml"), JSON.stringify(config));
    this.start('isthmus-agent --config "$1" >"$2" 2>&1', path("agent.yaml"), path("agent.log"));
  }

  /** A client that sends its requests through the sidecar of `cluster/workload`, in a fleet on loopback addresses. */
  async client(workload: string): Promise<Client> {
    const proxy = (await this.hubctl("fleet", "exec", workload, "--", "printenv", "http_proxy")).trim();
    return async (url, headers) => {
      const sent = request(proxy, { path: url, headers: { host: new URL(url).host, ...headers } }).end();
      const [response] = (await once(sent, "response")) as [IncomingMessage];
      await once(response.resume(), "end");
      return response.statusCode ?? 0;
    };
  }

  private async run(words: string[]): Promise<string> {
    return (await promisify(execFile)(this.program, words)).stdout;
  }
}

async function address(output: Readable): Promise<string> {
  for await (const line of createInterface(output)) return line;
  assert.fail("hubctl dashboard exited without printing an address");
}

/** Ends a process group, because hubctl may have started itself again inside the fleet's network. */
function stop({ pid, exitCode, signalCode }: ChildProcess): void {
  if (pid !== undefined && exitCode === null && signalCode === null) process.kill(-pid);
}

function hubctlPath(): string {
  const hint = "hint: run `cargo build --bins` and set ISTHMUS_TEST_PROGRAMS to the directory target/debug";
  const directory = process.env.ISTHMUS_TEST_PROGRAMS;
  assert.ok(directory, `ISTHMUS_TEST_PROGRAMS is not set\n${hint}`);
  const path = resolve(directory, "hubctl");
  assert.ok(existsSync(path), `${path} does not exist\n${hint}`);
  return path;
}
