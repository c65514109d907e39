import type { ComponentChildren, FunctionComponent } from "preact";
import { useEffect, useErrorBoundary, useMemo, useRef, useState } from "preact/hooks";
import { Header } from "./components/Header";
import { MeshNotices } from "./components/MeshNotices";
import { Empty, FailureNotice } from "./components/states";
import { MembersContext } from "./data/members";
import { href, useLocation } from "./data/useLocation";
import { Paused, usePoll } from "./data/usePoll";
import { byName } from "./logic/status";
import { Clusters } from "./screens/clusters/Clusters";
import { Explain } from "./screens/Explain";
import { Findings } from "./screens/Findings";
import { Graph } from "./screens/graph/Graph";
import { Hub } from "./screens/Hub";
import { Requests } from "./screens/requests/Requests";
import type { ScreenProps } from "./screens/screen";
import { Service } from "./screens/service/Service";
import { Services } from "./screens/Services";

const SCREENS = new Map<string, FunctionComponent<ScreenProps>>([
  ["clusters", Clusters],
  ["graph", Graph],
  ["services", Services],
  ["service", Service],
  ["requests", Requests],
  ["explain", Explain],
  ["findings", Findings],
  ["hub", Hub],
]);

export function App() {
  const { screen, params } = useLocation();
  const [paused, setPaused] = useState(false);
  const mesh = usePoll("/api/mesh", {});
  const members = useMemo(() => byName(mesh.data?.clusters ?? []), [mesh.data]);
  const Screen = SCREENS.get(screen) ?? NotFound;
  const page = `${screen} ${params.name ?? ""}`;
  const main = useRef<HTMLElement | null>(null);
  useEffect(() => scrollTo(0, 0), [page]);
  return (
    <Paused.Provider value={paused}>
      <button class="skip" onClick={() => main.current?.focus()}>
        Skip to content
      </button>
      <MembersContext.Provider value={members}>
        <Header screen={screen} params={params} mesh={mesh} paused={paused} onPause={setPaused} />
        <main ref={main} tabIndex={-1}>
          <Boundary key={page}>
            {mesh.data && <MeshNotices mesh={mesh.data} isFromClusters={screen !== "hub"} />}
            <Screen params={params} mesh={mesh} />
          </Boundary>
        </main>
      </MembersContext.Provider>
    </Paused.Provider>
  );
}

/** Keeps the navigation usable if one screen cannot render its data. */
function Boundary({ children }: { children: ComponentChildren }) {
  const error: unknown = useErrorBoundary((error) => console.error(error))[0];
  if (!(error instanceof Error)) return <>{children}</>;
  const hint = "use the hubctl of the newest version in the mesh";
  return <FailureNotice failure={{ error: `cannot display this screen: ${error.message}`, hint }} />;
}

function NotFound() {
  return (
    <Empty title="Page not found">
      <a href={href("clusters")}>Go to the clusters</a>
    </Empty>
  );
}
