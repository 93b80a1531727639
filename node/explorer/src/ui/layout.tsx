// The building blocks of a page.
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { live } from "../api/live.ts";
import { clean } from "./format.ts";
import { Icon, type IconName } from "./icon.tsx";

export type Tone = "neutral" | "accent" | "ok" | "warn" | "bad";

interface Parent {
  children?: ComponentChildren;
}

export const classes = (...names: (string | false | null | undefined)[]): string =>
  names.filter(Boolean).join(" ");

export function useTitle(title: string): void {
  const subnet = live.value.status?.name;
  useLayoutEffect(() => {
    document.title = clean([title, subnet, "Ganglion"].filter(Boolean).join(" · "));
  }, [title, subnet]);
}

interface PageHeaderProps extends Parent {
  title: string;
  /** Small text above the title. */
  eyebrow?: ComponentChildren;
  /** Shown beside the title. */
  badges?: ComponentChildren;
  actions?: ComponentChildren;
}

/** The page's `h1` and the document's title. The children are its introduction. */
export function PageHeader({ title, eyebrow, badges, actions, children }: PageHeaderProps) {
  useTitle(title);
  return (
    <div class="page-header">
      <div>
        {eyebrow && <div class="eyebrow">{eyebrow}</div>}
        <div class="row">
          <h1>{clean(title)}</h1>
          {badges}
        </div>
        {children && <div class="lede">{children}</div>}
      </div>
      {actions && <div class="row">{actions}</div>}
    </div>
  );
}

interface CardProps extends Parent {
  title?: ComponentChildren;
  /** A line below the title. */
  hint?: ComponentChildren;
  actions?: ComponentChildren;
  class?: string;
}

export function Card({ title, hint, actions, class: extra, children }: CardProps) {
  return (
    <section class={classes("card", extra)}>
      {(title || actions) && (
        <div class="card-head">
          <div>
            {title && <h2>{title}</h2>}
            {hint && <p class="hint">{hint}</p>}
          </div>
          {actions && <div class="row">{actions}</div>}
        </div>
      )}
      {children}
    </section>
  );
}

/** The collapsed end of a page. Its cards load nothing until it opens, and charts then know their width. */
export function PageDetails({ about, children }: Parent & { about: string }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <details class="page-details" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        <strong>Details</strong> {about}
      </summary>
      {isOpen && <div class="stack">{children}</div>}
    </details>
  );
}

interface LabelledProps extends Parent {
  label: string;
  hint?: ComponentChildren;
}

/** A strip of headline figures. */
export const Stats = ({ children }: Parent) => <dl class="stats">{children}</dl>;

export function Stat({ label, hint, children }: LabelledProps) {
  return (
    <div class="stat" data-stat={label}>
      <dt>{clean(label)}</dt>
      <dd class="stat-value">{children}</dd>
      {hint && <dd class="hint">{hint}</dd>}
    </div>
  );
}

/** A list of labelled values. */
export const Facts = ({ children }: Parent) => <dl class="facts">{children}</dl>;

export function Fact({ label, hint, children }: LabelledProps) {
  return (
    <div data-fact={label}>
      <dt>{label}</dt>
      <dd>
        {children}
        {hint && <div class="hint">{hint}</div>}
      </dd>
    </div>
  );
}

export function Badge({ tone = "neutral", children }: Parent & { tone?: Tone }) {
  return <span class={`badge tone-${tone}`}>{children}</span>;
}

export function RoleBadge({ role }: { role: string }) {
  return (
    <span class={classes("role", (role === "miner" || role === "validator") && `role-${role}`)}>
      {clean(role)}
    </span>
  );
}

const TONE_ICONS: Record<Tone, IconName> = {
  neutral: "info",
  accent: "info",
  ok: "check",
  warn: "alert",
  bad: "alert",
};

export function Notice({
  tone = "neutral",
  title,
  children,
}: Parent & { tone?: Tone; title?: ComponentChildren }) {
  return (
    <div class={`notice tone-${tone}`}>
      <Icon name={TONE_ICONS[tone]} />
      <div>
        {title && <strong>{title} </strong>}
        {children}
      </div>
    </div>
  );
}
