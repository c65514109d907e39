import { Fragment } from "preact";
import type { Cluster, Edge, Link, Scope, Summary } from "../../api";
import { Facts, Panel, ServiceLink, Status } from "../../components/basics";
import { resultFacts } from "../../components/figures";
import { href, setParams } from "../../data/useLocation";
import { sortBy } from "../../logic/collections";
import { byteRate, bytes, duration, millis, percent, relativeTime, transport } from "../../logic/format";
import { load } from "../../logic/load";
import type { Pair } from "../../logic/map";
import { claimedProblems, someNames } from "../../logic/members";
import { bytesPerSecond, crossesClusters, sumEdges } from "../../logic/rates";
import { clusterStatus, drainFact, LINK_TONES, scopeEntries } from "../../logic/status";

const SERVICES_MAX = 8;
const NAMES_MAX = 20;

const peers = (names: string[] = []) => someNames(names, { most: NAMES_MAX });

const close = () => setParams({ cluster: "", link: "" });

export function ClusterPanel({ cluster, edges }: { cluster: Cluster; edges: Edge[] }) {
  const name = cluster.cluster;
  const { text, tone } = clusterStatus(cluster);
  const served = edges.filter((edge) => edge.destination.cluster === name);
  const leaving = edges.filter((edge) => edge.source.cluster === name && crossesClusters(edge));
  return (
    <Panel kind="Cluster" title={name} onClose={close}>
      {!cluster.connected && (
        <p class="muted">hubctl cannot query this cluster. The figures come from the hub and from other clusters.</p>
      )}
      <Facts
        facts={{
          State: <Status tone={tone}>{text}</Status>,
          "Unreachable from": peers(cluster.unreachableFrom),
          "Not accepted by": peers(cluster.notAcceptedBy),
          "Revoked by": peers(cluster.revokedBy),
          Copies: cluster.copies?.map((copy) => <div key={copy}>{copy}</div>),
          ...drainFact(cluster),
          Lease: cluster.lease,
          "Trust domain": cluster.trustDomain,
          Gateways: cluster.gateways,
          Exports: cluster.exports,
          Joined: cluster.joinedAtMs ? relativeTime(cluster.joinedAtMs, Date.now()) : null,
        }}
      />
      {cluster.scope && <ScopeFacts scope={cluster.scope} />}
      {cluster.summary && <SummaryFacts summary={cluster.summary} />}
      <h3>Traffic</h3>
      <Facts
        facts={{
          Served: load(sumEdges(served)),
          ...resultFacts(sumEdges(served)),
          "From other clusters": load(sumEdges(served.filter(crossesClusters))),
          "To other clusters": load(sumEdges(leaving)),
        }}
      />
      <div class="actions">
        <a href={href("graph", { cluster: name })}>Graph</a>
        <a href={href("services", { cluster: name })}>Services</a>
        <a href={href("requests", { cluster: name, watch: "1" })}>Live requests</a>
      </div>
    </Panel>
  );
}

function SummaryFacts({ summary }: { summary: Summary }) {
  const { ageMs, versions, rejectedObjects, rejectedObjectCount, caExpiresAtMs } = summary;
  const problems = claimedProblems(summary, Date.now());
  return (
    <>
      <h3>Reported by its agent {duration(ageMs / 1000)} ago</h3>
      <Facts
        facts={{
          Problems: problems.length > 0 ? problems.map((problem) => <div key={problem}>{problem}</div>) : "none",
          "Rejected objects": someNames(rejectedObjects, { count: rejectedObjectCount, most: NAMES_MAX }),
          Versions: versions.map(({ component, version, processes }) => (
            <div key={`${component} ${version}`}>{`${component} ${version} × ${processes}`}</div>
          )),
          "CA expires": caExpiresAtMs > 0 ? relativeTime(caExpiresAtMs, Date.now()) : null,
        }}
      />
    </>
  );
}

function ScopeFacts({ scope }: { scope: Scope }) {
  return (
    <>
      <h3>Scope</h3>
      <Facts
        facts={{
          "May export": <Entries entries={scope.mayExport} />,
          "May import": <Entries entries={scope.mayImport} />,
          "May call as": <Entries entries={scope.mayCallAs} />,
          Peers: <Entries entries={scope.peers} />,
        }}
      />
    </>
  );
}

/** Lines break between the entries, and not at their hyphens. */
function Entries({ entries }: { entries: string[] }) {
  const words = scopeEntries(entries).split(" ");
  return (
    <>
      {words.map((word, index) => (
        <Fragment key={index}>
          <span class="entry">{word}</span>{" "}
        </Fragment>
      ))}
    </>
  );
}

export function LinkPanel({ pair }: { pair: Pair }) {
  return (
    <Panel kind="Link" title={pair.ends.join(" ↔ ")} onClose={close}>
      {pair.links.map((link) => (
        <Direction key={link.from} link={link} />
      ))}
    </Panel>
  );
}

function Direction({ link }: { link: Link }) {
  const services = sortBy(link.services, ({ rates }) => bytesPerSecond(rates), "descending");
  return (
    <>
      <h3>
        {link.from} → {link.to} <Status tone={LINK_TONES[link.state]}>{link.state}</Status>
      </h3>
      {link.paths.length === 0 && <p class="muted">The gateways of {link.from} do not answer.</p>}
      {link.splicing === "suggested" && (
        <p class="muted">
          This link is short, clean and busy, so splicing would make it faster and save CPU. Set{" "}
          <code>tunnel.splice_with</code> on the gateways of both clusters, if an observer of the link may tell busy
          flows apart.
        </p>
      )}
      <ul class="rows">
        {link.paths.map((path) => (
          <li key={`${path.gateway} ${path.remoteGateway}`}>
            <span>
              {path.gateway} → {path.remoteGateway}
            </span>
            <span>{path.state}</span>
            {path.unreachableServices && (
              <small>
                {path.remoteGateway} cannot reach the pods of {path.unreachableServices.join(", ")}
              </small>
            )}
            {path.lastError && <small>{path.lastError}</small>}
            {path.lossy && <small>Heavy packet loss, so new flows prefer other paths</small>}
            <small>
              {transport(path)} · RTT {millis(path.rttMs)}
              {path.lossShare !== null && ` · loss ${percent(path.lossShare)}`}
              {path.mtu !== null && ` · MTU ${path.mtu}`}
              {path.congestionWindowBytes !== null && ` · window ${bytes(path.congestionWindowBytes)}`}
            </small>
          </li>
        ))}
        {services.slice(0, SERVICES_MAX).map(({ service, rates }) => (
          <li key={service}>
            <ServiceLink service={service} />
            <span>{byteRate(bytesPerSecond(rates))}</span>
          </li>
        ))}
        {services.length > SERVICES_MAX && (
          <li>
            <a href={href("graph", { cluster: link.from, show: "remote" })}>{services.length - SERVICES_MAX} more</a>
          </li>
        )}
      </ul>
    </>
  );
}
