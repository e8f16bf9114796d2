// SPDX-License-Identifier: BSD-3-Clause
// What this node answers for, the cheats that it knows, and challenges of insured files (docs/guides/files.md).
import {load_if_there, private_key} from "./api.js";
import {make, redraw, tile} from "./elements.js";
import {run_job} from "./job.js";
import {refresh_now} from "./live.js";
import {count_text, several} from "./text.js";
import {link_to_file, teller} from "./transfer.js";
import {hide_verdict, show_verdict} from "./verdict.js";

export const topics = ["chunks"];

const policy_size_max = 65_536; // bytes; the node takes no longer one

const at = name => document.getElementById(`insurance-${name}`);
const field = name => /** @type {HTMLInputElement} */ (at(name));
const tell = teller(at("told")), tell_of_proof = teller(at("proof-told"));

export const show = () => "Insurance";

function role_text({insurers, is_insurer}) {
  if (!insurers.length)
    return "This node knows no insurers (the setting chunks.insurers). It can still challenge a policy.";
  return `This node knows ${several(insurers.length, "insurer")}, and is ${is_insurer ? "" : "not "}on that list.`;
}

export async function refresh() {
  const now = await load_if_there("insurance");
  at("off").hidden = Boolean(now);
  at("form").hidden = at("duties").hidden = !now;
  if (!now)
    return;
  redraw(at("state"), now, () => [
    make("p", {class: "soft"}, role_text(now)),
    (now.is_insurer || now.leaves > 0) && make("dl", {class: "tiles"}, tile("chunks signed for", count_text(now.leaves)),
      tile("must stay here", count_text(now.held)), tile("receipts", count_text(now.receipts)))]);
  redraw(at("cheats"), now.cheats, () => now.cheats.length ? now.cheats.map(peer => make("p", {}, make("code", {}, peer), " ",
    link_to_file(`insurance/cheats/${encodeURIComponent(peer)}`, `${peer}.verdict`, "Save the proof", tell_of_proof)))
    : make("p", {class: "soft"}, "This node knows of none."));
}

function set_running(is_running) {
  field("start").disabled = field("choose").disabled = is_running;
  at("cancel").hidden = !is_running;
}

at("form").addEventListener("submit", async event => {
  event.preventDefault();
  const running = new AbortController(), sample = field("sample").valueAsNumber || 0;
  at("cancel").onclick = () => running.abort();
  set_running(true);
  hide_verdict();
  tell("Asking the insurers..");
  try {
    const verdict = await run_job(`insurance/challenges?sample=${sample}&follow=${field("follow").checked}`,
      field("policy").value.replace(private_key, ""), running.signal, ({checked}) => tell(`Asking the insurers: ${several(checked, "chunk")} so far..`));
    tell("");
    show_verdict(verdict, sample > 0);
  } catch (error) {
    tell(running.signal.aborted ? "The challenge was cancelled." : `There is no verdict: ${error.message}`, !running.signal.aborted);
  }
  set_running(false);
  refresh_now();
});

at("choose").addEventListener("click", () => at("choice").click());
at("choice").addEventListener("change", async () => {
  const [file] = field("choice").files;
  try {
    if (file.size > policy_size_max)
      throw new Error("it is too large for a policy");
    field("policy").value = await file.text();
    hide_verdict();
    tell("");
  } catch (error) {
    tell(`${file.name} was not read: ${error.message}`, true);
  }
  field("choice").value = ""; // so that the same file can be chosen again
});
