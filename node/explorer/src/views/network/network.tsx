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

function reachability({ reach, listen }: Status): [Tone, string, string] {
  if (reach === "public") return ["ok", "Public", "Other nodes can connect to this one directly."];
  if (reach !== "behind_nat")
    return [
      "neutral",
      "Not determined",
      "No peer has confirmed a public address yet. This is normal on a local network.",
    ];
  return listen.some((address) => address.includes("/p2p-circuit"))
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

function ThisNode() {
  const status = useStatus();
  const [tone, reach, meaning] = reachability(status);
  return (
    <Card title="This node">
      <Facts>
        <Fact label="Reachability" hint={meaning}>
          <Badge tone={tone}>{reach}</Badge>
        </Fact>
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
        <Fact label="Addresses">
          {status.listen.length === 0
            ? "None"
            : status.listen.map((address) => (
                <div key={address}>
                  <Hash value={address} what="address" full />
                </div>
              ))}
        </Fact>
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
