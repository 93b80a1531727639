// Commands for visitors to copy.
import { useStatus } from "../../api/hooks.ts";
import { CommandText, CopyButton, Notice } from "../../ui/index.ts";
import { nodeCommand, shellWord } from "./text.ts";

const SCOPES = new Map([
  ["loopback", "on the machine of this node"],
  ["private", "within the private network of this node"],
]);

/** A `nodeCommand` within a sentence. */
export function NodeCommand({ words }: { words: string }) {
  return <CommandText text={nodeCommand(useStatus(), words)} />;
}

export function CommandLine({ text, what = "command" }: { text: string; what?: string }) {
  return (
    <div class="join-command">
      <CommandText text={text} />
      <CopyButton text={text} what={what} />
    </div>
  );
}

export function JoinCommand({
  line,
  scope = "",
  flags = "",
  what,
}: {
  line: string;
  scope?: string;
  flags?: string;
  what?: string;
}) {
  const only = SCOPES.get(scope);
  return (
    <>
      <CommandLine text={`ganglion join ${shellWord(line)}${flags}`} what={what} />
      {only && (
        <Notice tone="warn" title={`This invitation works only ${only}.`}>
          The node knows no public address. Its operator can name one with the setting <code>external</code>.
        </Notice>
      )}
    </>
  );
}
