// The package's README, as text. Its HTML, images and links stay as they were written.
import { useApi } from "../../api/hooks.ts";
import type { PackageReadme } from "../../api/types.ts";
import { Text } from "../../ui/index.ts";
import { readmeBlocks } from "./text.ts";

export function Readme({ digest }: { digest: string }) {
  const { data } = useApi<PackageReadme>(`v1/package/${digest}/readme`, { live: false });
  if (!data?.text) return null;
  return (
    <div class="readme" role="group" aria-label="README" tabIndex={0}>
      {readmeBlocks(data.text).map(([Tag, text]) => (
        <Tag>
          <Text>{text}</Text>
        </Tag>
      ))}
      {data.truncated && <p class="hint">The rest of this README is in the package.</p>}
    </div>
  );
}
