// What the subnet's package says about the subnet, and its next upgrade.
import { useCountdown } from "../../api/condition.ts";
import { useOptional } from "../../api/hooks.ts";
import type { PackageStatus, PackageUpgrade, SubnetPackages } from "../../api/types.ts";
import { Card, CopyButton, Fact, Facts, formatBytes, Hash, Notice, Text } from "../../ui/index.ts";
import "./join.css";
import type { Link } from "./steps.ts";
import { httpsUrl } from "./text.ts";

/** Fetching and preparing go on between epochs. */
const INTERVAL_MS = 10_000;

export const usePackages = () => useOptional<SubnetPackages>("v1/package", { everyMs: INTERVAL_MS });

function Digest({ digest, size }: PackageStatus) {
  return (
    <>
      <Hash value={digest} what="package digest" /> <span class="muted nowrap">{formatBytes(size)}</span>
    </>
  );
}

export function Upgrade({ upcoming }: { upcoming: PackageUpgrade }) {
  const when = useCountdown()(upcoming.from_epoch - 1);
  return (
    <Notice tone="warn" title={`An upgrade takes effect in epoch ${upcoming.from_epoch}${when}.`}>
      <a href="#/parameters">Revision {upcoming.revision}</a> changes the task’s code to{" "}
      <Digest {...upcoming} />. Miners with their own code may have to adapt it.
      {upcoming.description && (
        <p class="package-text">
          <Text>{upcoming.description}</Text>
        </p>
      )}
    </Notice>
  );
}

/** The name is the publisher's choice, so the host that the link leads to stands beside it. */
export function PackageLink({ name, address }: Link) {
  return (
    <>
      <a href={address} title={address} target="_blank" rel="noopener noreferrer nofollow">
        <Text>{name}</Text>
      </a>{" "}
      <span class="muted wrap">({new URL(address).host})</span>
    </>
  );
}

/** Goes inside `Facts`. */
export function PackageFacts(current: PackageStatus) {
  return (
    <>
      {current.links.map(({ name, url }) => {
        const address = httpsUrl(url);
        return (
          address && (
            <div key={name}>
              <dt>
                <Text>{name}</Text>
              </dt>
              <dd>
                <Text>{address}</Text> <CopyButton text={address} what="link" />
              </dd>
            </div>
          )
        );
      })}
      <Fact label="Package">
        <Digest {...current} />
      </Fact>
    </>
  );
}

function Current({ current }: { current: PackageStatus }) {
  const { description, state } = current;
  return (
    <>
      {description && (
        <p class="package-text">
          <Text>{description}</Text>
        </p>
      )}
      {!description && (state === "fetching" || state === "failed") && (
        <p class="muted">The description is unknown, because this node could not read the package yet.</p>
      )}
      <Facts>
        <PackageFacts {...current} />
      </Facts>
    </>
  );
}

/** Renders nothing in a subnet without a package. */
export function AboutCard({ packages }: { packages: SubnetPackages | null | undefined }) {
  if (!packages) return null;
  return (
    <Card title="About this subnet" hint="In the words of those who publish its package">
      {packages.upcoming && <Upgrade upcoming={packages.upcoming} />}
      {packages.current && <Current current={packages.current} />}
    </Card>
  );
}
