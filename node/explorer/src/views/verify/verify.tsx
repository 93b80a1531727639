import { useChoice } from "../../app/router.ts";
import { PageHeader, Segmented } from "../../ui/index.ts";
import { ProofPanel } from "./proof-panel.tsx";
import { ReceiptPanel } from "./receipt-panel.tsx";
import "./verify.css";

const KINDS = [
  { value: "proof", label: "Payout proof" },
  { value: "receipt", label: "Receipt" },
] as const;

export function Verify() {
  const [kind, setKind] = useChoice("kind", ["proof", "receipt"]);
  return (
    <>
      <PageHeader
        title="Verify"
        actions={<Segmented label="What to verify" options={KINDS} value={kind} onChange={setKind} />}
      >
        Your browser checks the hashes and signatures itself. Files that you open are not uploaded.
      </PageHeader>
      {kind === "proof" ? <ProofPanel /> : <ReceiptPanel />}
    </>
  );
}
