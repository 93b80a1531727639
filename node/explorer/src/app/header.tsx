import { useCondition, type Condition } from "../api/condition.ts";
import type { Basics } from "../api/hooks.ts";
import { live } from "../api/live.ts";
import { useStore } from "../api/store.ts";
import { clean, Icon, type Tone } from "../ui/index.ts";
import { answersTasks } from "../views/leaderboard/contest.ts";
import { href, useQuery } from "./router.ts";
import { Search } from "./search.tsx";
import { chooseTheme, useTheme } from "./theme.ts";

const SECTIONS = [
  { label: "Home", path: "/" },
  { label: "Leaderboard", path: "/leaderboard" },
  { label: "Playground", path: "/playground", needsTasks: true },
  { label: "Join", path: "/join" },
  { label: "Overview", path: "/overview" },
  { label: "Metagraph", path: "/metagraph", within: /^\/(uid|account)\// },
  { label: "Epochs", path: "/epochs", within: /^\/(epoch|operation)\// },
  { label: "Network", path: "/network" },
  { label: "Parameters", path: "/parameters" },
  { label: "Verify", path: "/verify" },
];

const CONDITIONS: Record<Condition, [label: string, tone: Tone]> = {
  connecting: ["Connecting", "neutral"],
  disconnected: ["Disconnected", "bad"],
  forked: ["Forked", "bad"],
  halted: ["Halted", "bad"],
  joining: ["Joining", "warn"],
  catching_up: ["Catching up", "warn"],
  cut_off: ["Not current", "warn"],
  waiting: ["Not started", "neutral"],
  stalled: ["Stalled", "warn"],
  live: ["Live", "ok"],
};

function LiveIndicator() {
  const condition = useCondition();
  const epoch = useStore(live).status?.epoch;
  const [label, tone] = CONDITIONS[condition];
  return (
    <div class={`live tone-${tone}`} data-condition={condition} data-epoch={epoch}>
      <span class="live-dot" key={epoch} />
      <strong>{label}</strong>
      {epoch !== undefined && (
        <span class="muted hide-phone">{epoch === 0 ? "at genesis" : `epoch ${epoch} certified`}</span>
      )}
    </div>
  );
}

function ThemeSwitch() {
  const other = useTheme() === "dark" ? "light" : "dark";
  const label = `Switch to ${other} theme`;
  return (
    <button
      type="button"
      class="button theme"
      aria-label={label}
      title={label}
      onClick={() => chooseTheme(other)}
    >
      <Icon name={other === "dark" ? "moon" : "sun"} />
    </button>
  );
}

export function Header({ path, basics }: { path: string; basics: Basics | undefined }) {
  const { status } = useStore(live);
  const track = useQuery().get("track");
  const hasTasks = !basics || (!basics.subnet.external_weights && basics.boards.some(answersTasks));
  const sections = SECTIONS.filter(({ needsTasks }) => hasTasks || !needsTasks);
  return (
    <header class="header">
      <div class="frame header-grid">
        <a class="brand" href={href("/", { track })}>
          <img src="assets/icon.svg" alt="" width="30" height="30" />
          <span class={status ? "hide-phone" : undefined}>Ganglion</span>
          {status && <bdi class="brand-subnet">{clean(status.name)}</bdi>}
        </a>
        <Search />
        <LiveIndicator />
        <ThemeSwitch />
        <nav aria-label="Sections">
          {sections.map((section) => (
            <a
              key={section.path}
              href={href(section.path, { track })}
              aria-current={section.path === path ? "page" : section.within?.test(path)}
            >
              {section.label}
            </a>
          ))}
        </nav>
      </div>
    </header>
  );
}
