// This node's place in the peer-to-peer network.
import { useApi, useStatus } from "../../api/hooks.ts";
import type { Peer, Status } from "../../api/types.ts";
import {
  Async,
  Badge,
  Card,
  Fact,
  Facts,
  formatCount,
  Hash,
  None,
  PageHeader,
  plural,
  RoleBadge,
  Stat,
  Stats,
  UidLink,
  type Tone,
} from "../../ui/index.ts";
import "./network.css";
import { PeersCard } from "./peers.tsx";
import { SeatsCard } from "./seats.tsx";

function reachability({ reach, listen, network }: Status): [Tone, string, string] {
  const hasRelay = listen.some((address) => address.includes("/p2p-circuit"));
  if (reach === "public") {
    const fallback = hasRelay ? " Those that cannot use a relay." : "";
    return ["ok", "Public", `Other nodes can connect to this one directly.${fallback}`];
  }
  if (reach !== "behind_nat" && network?.relays)
    return ["warn", "Through a relay", "No peer has confirmed a public address yet."];
  if (reach !== "behind_nat")
    return [
      "neutral",
      "Not determined",
      "No peer has confirmed a public address yet. This is normal on a local network.",
    ];
  return hasRelay
    ? [
        "warn",
        "Through a relay",
        "This node is behind NAT, so others reach it through a relay. Forwarding its port would be faster.",
      ]
    : [
        "bad",
        "Unreachable",
        "This node is behind NAT and has no relay, so others cannot connect to it. Forward its port.",
      ];
}

function Headline({ peers }: { peers: Peer[] }) {
  const connected = peers.filter((peer) => peer.connected);
  const validators = (some: Peer[]) => some.filter(({ role }) => role === "validator").length;
  const times = connected.flatMap(({ rtt_ms }) => rtt_ms ?? []).sort((a, b) => a - b);
  const median = times[Math.floor(times.length / 2)];
  return (
    <Stats>
      <Stat label="Connected peers" hint={`Of ${plural(peers.length, "known peer")}`}>
        {formatCount(connected.length)}
      </Stat>
      <Stat label="Validators connected" hint={`Of ${formatCount(validators(peers))} known`}>
        {formatCount(validators(connected))}
      </Stat>
      <Stat label="Relayed" hint="Without a direct connection">
        {formatCount(connected.filter(({ relayed }) => relayed).length)}
      </Stat>
      <Stat label="Latency" hint="Median round trip">
        {median === undefined ? <None /> : `${median.toFixed(1)} ms`}
      </Stat>
    </Stats>
  );
}

function Addresses({ all }: { all: string[] }) {
  return (
    <>
      {all.map((address) => (
        <div key={address}>
          <Hash value={address} what="address" full />
        </div>
      ))}
    </>
  );
}

function ThisNode() {
  const status = useStatus();
  const { confirmed = [], unreachable = [] } = status.network ?? {};
  const listen = status.listen.filter((address) => !address.startsWith("/ip6/fe80:"));
  const [tone, reach, meaning] = reachability(status);
  return (
    <Card title="This node">
      <Facts>
        <Fact label="Reachability" hint={meaning}>
          <Badge tone={tone}>{reach}</Badge>
        </Fact>
        {confirmed.length > 0 && (
          <Fact label="Confirmed addresses" hint="Peers have connected to this node here.">
            <Addresses all={confirmed} />
          </Fact>
        )}
        {unreachable.length > 0 && (
          <Fact
            label="No route to"
            hint="This node cannot exchange large tasks with them. They are offline, or cut off by the network."
          >
            {unreachable.map(({ uid, role }) => (
              <div class="row" key={uid}>
                <RoleBadge role={role} />
                <UidLink uid={uid} />
              </div>
            ))}
          </Fact>
        )}
        <Fact label="Role">
          <div class="row">
            <RoleBadge role={status.role} />
            {status.uid !== null && <UidLink uid={status.uid} />}
          </div>
        </Fact>
        <Fact label="Hotkey">
          <Hash value={status.hotkey} what="hotkey" full />
        </Fact>
        <Fact label="Peer id">
          <Hash value={status.peer_id} what="peer id" full />
        </Fact>
        <Fact label="Addresses">{listen.length === 0 ? "None" : <Addresses all={listen} />}</Fact>
      </Facts>
    </Card>
  );
}

export function Network() {
  const peers = useApi<Peer[]>("v1/peers", { everyMs: 5_000 });
  return (
    <>
      <PageHeader title="Network">
        The subnet as this node sees it. Messages spread by gossip, so a node need not connect to every other.
      </PageHeader>
      {peers.data && <Headline peers={peers.data} />}
      <SeatsCard />
      <ThisNode />
      <Async of={peers} what="the peers">
        {(data) => <PeersCard peers={data} />}
      </Async>
    </>
  );
}
