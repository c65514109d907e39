import { useState } from "preact/hooks";
import type { ExplainQuery, Explanation, Target, UnmeshedClient, Verdict } from "../api";
import { Badge, Card, ClusterBadge, Facts, Heading, Lines, ServiceLink, Status } from "../components/basics";
import { Field, formParams } from "../components/filters";
import { Empty, FailureNotice, Loaded } from "../components/states";
import { useMembers } from "../data/members";
import { href } from "../data/useLocation";
import { usePoll } from "../data/usePoll";
import { distinct } from "../logic/collections";
import { COMMANDS } from "../logic/commands";
import { routeVerdict, suggestedUrls } from "../logic/explain";
import { duration } from "../logic/format";
import { proxyName } from "../logic/tap";
import { identification } from "../logic/unmeshed";
import type { ScreenProps } from "./screen";

export function Explain({ params }: ScreenProps) {
  const { from, url, method, header } = params;
  const pods = usePoll("/api/pods", {}).data?.pods ?? [];
  const services = usePoll("/api/services", {}).data?.services ?? [];
  // Each press of the button asks again, also with the same values.
  const [presses, setPresses] = useState(0);
  return (
    <>
      <Heading title="Explain" commands={[COMMANDS.explain(params)]}>
        Where a request would go and why, without sending it
      </Heading>
      <form
        class="card form"
        onSubmit={(event) => {
          event.preventDefault();
          location.hash = href("explain", formParams(event.currentTarget));
          setPresses(presses + 1);
        }}
      >
        <Field
          params={params}
          name="from"
          label="From"
          placeholder="cluster/namespace/workload"
          required
          options={distinct(pods.map((pod) => proxyName(pod, pod.kind !== "sidecar")))}
        />
        <Field
          params={params}
          name="method"
          label="Method"
          placeholder="GET"
          options={["GET", "POST", "PUT", "PATCH", "DELETE"]}
        />
        <Field
          params={params}
          name="url"
          label="URL, with the service's port"
          placeholder="http://reviews.default.svc.clusterset.local:9080/"
          required
          options={suggestedUrls(services)}
        />
        <label class="field field-header">
          Headers, one per line
          <textarea
            key={header}
            name="header"
            rows={1}
            placeholder="name: value"
            spellcheck={false}
            defaultValue={header ?? ""}
          />
        </label>
        <button class="primary">Explain</button>
      </form>
      {from && url ? (
        <Answer key={presses} query={{ from, url, method, header }} />
      ) : (
        <div class="card">
          <Empty title="Choose a client and a URL">
            The client&apos;s proxy reports its route, and the servers&apos; proxies report their policy decisions.
          </Empty>
        </div>
      )}
    </>
  );
}

function Answer({ query }: { query: ExplainQuery }) {
  const answer = usePoll("/api/explain", query);
  if (answer.failure) return <FailureNotice failure={answer.failure} />;
  return <Loaded from={answer}>{(explanation) => <Steps explanation={explanation} />}</Loaded>;
}

function Steps({ explanation }: { explanation: Explanation }) {
  const { from, decision: proxy, servers, text, unmeshedClient, callerIdentity, callerOutsideScope } = explanation;
  const isDenied = unmeshedClient?.denied != null;
  const { service, protocol, revision, outcome } = proxy.decision;
  const route = routeVerdict(outcome, from.split("/")[0] ?? "", useMembers());
  const freshness = proxy.age_ms == null ? "live" : `no contact with the agent for ${duration(proxy.age_ms / 1000)}`;
  return (
    <>
      {unmeshedClient && <Client client={unmeshedClient} />}
      <div class="columns steps">
        <Card title="1. Request">
          <div class="card-body">
            <Facts
              facts={{
                From: from,
                Identity: unmeshedClient ? null : callerIdentity,
                To: `${proxy.host}:${proxy.port}`,
                Request: proxy.request,
                Service: service && <ServiceLink service={service} />,
                Protocol: protocol,
                Configuration: `revision ${revision}, ${freshness}`,
              }}
            />
          </div>
        </Card>
        <Card
          title="2. Route"
          aside={isDenied ? <Badge>If the gateway allowed it</Badge> : <Badge tone={route.tone}>{route.text}</Badge>}
        >
          <div class="card-body">
            <Reasons reasons={proxy.because} />
            {outcome.outcome === "forward" &&
              outcome.tiers.map(({ targets }, index) => <Tier key={index} first={index === 0} targets={targets} />)}
          </div>
        </Card>
        <Card title="3. Policy" aside={isDenied && <Badge>If the gateway allowed it</Badge>}>
          <div class="card-body">
            {callerOutsideScope && (
              <p>
                <Status tone="bad">Other clusters deny this client: it is outside may-call-as in its scope</Status>
              </p>
            )}
            {Object.keys(servers).length === 0 && <p class="muted">No server proxy was queried.</p>}
            {Object.entries(servers).map(([name, verdict]) => (
              <Server key={name} name={name} verdict={verdict} />
            ))}
          </div>
        </Card>
      </div>
      <Card title="Full report">
        <pre tabIndex={0}>
          <Lines text={text} />
        </pre>
      </Card>
    </>
  );
}

function Client({ client }: { client: UnmeshedClient }) {
  const verdict =
    client.denied === null ? <Status tone="good">Gateway allows</Status> : <Status tone="bad">Gateway denies</Status>;
  return (
    <Card title="Client without a sidecar" aside={verdict}>
      <div class="card-body wide-facts">
        <Facts
          facts={{
            Pod: client.pod,
            Address: client.address,
            Identity: identification(client),
            Gateway: client.gateway,
            "First hop": "Plain text to the gateway",
            "Denied because": client.denied,
          }}
        />
      </div>
    </Card>
  );
}

function Reasons({ reasons = [] }: { reasons?: string[] }) {
  return (
    <ul class="reasons">
      {reasons.map((reason, index) => (
        <li key={index}>{reason}</li>
      ))}
    </ul>
  );
}

function Tier({ first, targets }: { first: boolean; targets: Target[] }) {
  return (
    <>
      <h3>{first ? "First choice" : "Fallback"}</h3>
      <ul class="rows">
        {targets.map((target, index) => (
          <li key={index}>
            <TargetRow target={target} />
          </li>
        ))}
      </ul>
    </>
  );
}

function TargetRow({ target }: { target: Target }) {
  switch (target.target) {
    case "local":
      return (
        <>
          <span>{target.endpoint}</span> <Badge>same cluster</Badge>
          <small>{target.expected ?? "plaintext: the pod has no sidecar"}</small>
        </>
      );
    case "remote":
      return (
        <>
          <span>{[target.group.service_account, target.group.labels.version].filter(Boolean).join(" ")}</span>
          <ClusterBadge name={target.cluster} tone="accent" />
          <small>{target.expected.join(" or ")}</small>
        </>
      );
    case "named":
      return (
        <>
          <span>{`${target.host}:${target.port}`}</span> <Badge>outside the mesh</Badge>
        </>
      );
  }
}

function Server({ name, verdict }: { name: string; verdict: Verdict }) {
  const denial = verdict.transport?.outcome?.Err ?? verdict.authorization?.outcome?.Err;
  const authorizers = verdict.authorization?.ask?.map((it) => it.name) ?? [];
  const limits = verdict.counted?.map((limit) => `counted by ${limit}`) ?? [];
  return (
    <>
      <h3>
        {name}
        {verdict.error ? (
          <Status tone="idle">No answer</Status>
        ) : denial ? (
          <Status tone="bad">Denies</Status>
        ) : authorizers.length > 0 ? (
          <Status tone="warn">Depends on {authorizers.join(", ")}</Status>
        ) : (
          <Status tone="good">Allows</Status>
        )}
      </h3>
      <Reasons reasons={verdict.error ? [verdict.error] : [...(verdict.because ?? []), ...limits]} />
    </>
  );
}
