// Small building blocks of every screen.

import { type ComponentChildren, Fragment } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Peer } from "../api";
import { useMembers } from "../data/members";
import { href } from "../data/useLocation";
import type { Tone } from "../logic/rates";
import { splitService } from "../logic/services";
import { notableStatus } from "../logic/status";
import { lines, visible } from "../logic/visible";
import { IconButton } from "./Icon";

interface Parent {
  children?: ComponentChildren;
}

/** The title of a screen, and the commands that print the same data. */
export function Heading({ title, commands = [], children }: Parent & { title: string; commands?: (string | null)[] }) {
  useEffect(() => {
    document.title = `${visible(title)} · Isthmus`;
  }, [title]);
  return (
    <div class="heading">
      <h1>{title}</h1>
      <p class="muted">{children}</p>
      {commands.map((text, index) => (
        <Command key={index} text={text} />
      ))}
    </div>
  );
}

export function Command({ text }: { text: string | null }) {
  const [copied, setCopied] = useState("");
  if (text === null) return null;
  const copy = () => {
    navigator.clipboard.writeText(text).then(
      () => setCopied(text),
      () => setCopied(""),
    );
  };
  return (
    <span class="command">
      <code title={text}>{text}</code>
      <IconButton icon={copied === text ? "check" : "copy"} label="Copy command" onClick={copy} />
    </span>
  );
}

export function Card({ title, aside, children }: Parent & { title: string; aside?: ComponentChildren }) {
  return (
    <section class="card" aria-label={title}>
      <header>
        <h2>{title}</h2>
        {aside}
      </header>
      {children}
    </section>
  );
}

/** The details of a selected item. Escape closes it. If the keyboard opened it, it has the focus until then. */
export function Panel({
  title,
  kind,
  onClose,
  children,
}: Parent & { title: string; kind: string; onClose: () => void }) {
  const ref = useRef<HTMLElement | null>(null);
  useLayoutEffect(() => {
    const [panel, opener] = [ref.current, document.querySelector<HTMLElement>("main :is(a, button):focus-visible")];
    if (!panel || !opener) return undefined;
    panel.focus({ preventScroll: true });
    return () => {
      if (panel.contains(document.activeElement)) opener.focus();
    };
  }, [title]);
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      if (event.key === "Escape" && !document.querySelector("dialog[open]")) onClose();
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, [onClose]);
  return (
    <aside ref={ref} tabIndex={-1} class="card panel" aria-label={`${kind} details`}>
      <header>
        <div>
          <span class="muted">{kind}</span>
          <h2>{title}</h2>
        </div>
        <IconButton icon="close" label="Close details" onClick={onClose} />
      </header>
      <div class="panel-body">{children}</div>
    </aside>
  );
}

export function Tile({ label, value, tone, children }: Parent & { label: string; value: string; tone?: Tone }) {
  return (
    <div class="tile" role="group" aria-label={label}>
      <span class="muted">{label}</span>
      <strong class={tone}>{value}</strong>
      <span class="muted">{children}</span>
    </div>
  );
}

/** Labelled values. Those without a value are left out. */
export function Facts({ facts }: { facts: Record<string, ComponentChildren> }) {
  const known = Object.entries(facts).filter(([, value]) => value != null && value !== "");
  return (
    <dl class="facts">
      {known.map(([label, value]) => (
        <div key={label}>
          <dt>{label}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

export const Status = ({ tone, children }: Parent & { tone: Tone }) => <span class={`status ${tone}`}>{children}</span>;

export const Badge = ({ tone, children }: Parent & { tone?: Tone | "accent" }) => (
  <span class={`badge ${tone ?? ""}`}>{children}</span>
);

/** The name of a cluster, with its status unless it is live. */
export function ClusterBadge({ name, tone }: { name: string; tone?: "accent" }) {
  const status = notableStatus(useMembers().get(name));
  return <Badge tone={status?.tone ?? tone}>{status ? `${name} · ${status.text}` : name}</Badge>;
}

export function ServiceLink({ service }: { service: string }) {
  const { namespace, name } = splitService(service);
  if (!service) return <span class="muted">unknown</span>;
  return (
    <a class="name" href={href("service", { name: service })}>
      {namespace && <span class="muted">{namespace}/</span>}
      {name}
    </a>
  );
}

export function PeerName({ peer }: { peer: Peer }) {
  return (
    <span class="name">
      {peer.namespace && <span class="muted">{peer.namespace}/</span>}
      {peer.workload || <span class="muted">unknown</span>} {peer.cluster && <ClusterBadge name={peer.cluster} />}
    </span>
  );
}

/** A message of hubctl, in which `backticks` mark commands. */
export function Message({ text }: { text: string }) {
  return (
    <>
      {text
        .split("`")
        .map((part, index) => (index % 2 === 1 ? <code key={index}>{part}</code> : <Lines key={index} text={part} />))}
    </>
  );
}

/** A text whose line breaks are meant as such. Everywhere else, a line break is shown as an escape. */
export function Lines({ text }: { text: string }) {
  return (
    <>
      {lines(text).map((line, index) => (
        <Fragment key={index}>
          {index > 0 && <br />}
          {line}
        </Fragment>
      ))}
    </>
  );
}
