import type { Finding } from "../api";
import { Badge, ClusterBadge, Heading, Message } from "../components/basics";
import { ChoiceFilter, NameFilter, SearchFilter } from "../components/filters";
import { Empty, Loaded, Notices } from "../components/states";
import { type Column, Table, textColumn } from "../components/Table";
import { usePoll } from "../data/usePoll";
import { matches, sortBy } from "../logic/collections";
import { COMMANDS } from "../logic/commands";
import { plural } from "../logic/format";
import type { ScreenProps } from "./screen";

const rank = (finding: Finding) => ["error", "warning", "info"].indexOf(finding.severity);
const TONES = { error: "bad", warning: "warn", info: "idle" } as const;

const COLUMNS: Column<Finding>[] = [
  { title: "Severity", sort: rank, cell: ({ severity }) => <Badge tone={TONES[severity]}>{severity}</Badge> },
  textColumn("Code", (finding) => finding.code),
  { title: "Cluster", sort: (finding) => finding.cluster, cell: ({ cluster }) => <ClusterBadge name={cluster} /> },
  {
    title: "Object",
    sort: (finding) => finding.object,
    cell: ({ object, path }) => (
      <>
        <code>{object}</code>
        {path && <small>{path}</small>}
      </>
    ),
  },
  {
    title: "Finding",
    cell: ({ message, hint }) => (
      <>
        <Message text={message} />
        {hint && (
          <small>
            Hint: <Message text={hint} />
          </small>
        )}
      </>
    ),
  },
];

export function Findings({ params, mesh }: ScreenProps) {
  const polled = usePoll("/api/findings", {});
  const { search = "", cluster, severity } = params;
  const all = polled.data?.findings ?? [];
  const rows = all.filter(
    (it) =>
      matches(search, it.code, it.object, it.message) &&
      (!cluster || it.cluster === cluster) &&
      (!severity || it.severity === severity),
  );
  const counted = (name: string) => plural(all.filter((it) => it.severity === name).length, name);
  return (
    <>
      <Heading title="Findings" commands={[COMMANDS.findings(params)]}>
        {polled.data && `${counted("error")} and ${counted("warning")} in the configuration`}
      </Heading>
      <Notices of={[polled]} />
      <div class="toolbar">
        <SearchFilter params={params} name="search" label="Filter by text" />
        <NameFilter
          params={params}
          name="cluster"
          label="Cluster"
          names={mesh.data?.clusters.map((it) => it.cluster) ?? []}
        />
        <ChoiceFilter
          params={params}
          name="severity"
          label="Severity"
          choices={[
            ["", "All severities"],
            ["error", "Errors"],
            ["warning", "Warnings"],
            ["info", "Information"],
          ]}
        />
      </div>
      <div class="card findings">
        <Loaded from={polled}>
          {({ problems }) =>
            all.length === 0 ? (
              <Empty title="No findings">
                {problems.length === 0 && mesh.data?.clusters.every((it) => it.connected)
                  ? "The analysis found no problems in any cluster."
                  : "Some clusters could not be analyzed."}
              </Empty>
            ) : (
              <Table
                columns={COLUMNS}
                rows={sortBy(rows, rank)}
                id={(it) => JSON.stringify(it)}
                sort={params.sort ?? ""}
                empty="No finding matches these filters"
              />
            )
          }
        </Loaded>
      </div>
    </>
  );
}
