// For `cell registry publish`. `download` puts the archives of package-lock.json into
// third_party. `use` points the lock at them, and npm still checks their hashes.
// A release needs no devDependencies.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";

const lock = JSON.parse(readFileSync("package-lock.json", "utf8"));
const wanted = new Set();

for (const [path, entry] of Object.entries(lock.packages)) {
  if (entry.dev || !entry.integrity || entry.resolved?.startsWith("file:")) continue;
  const name = entry.name ?? path.split("node_modules/").at(-1);
  wanted.add(entry.resolved ?? `${name}@${entry.version}`);
  entry.resolved = `file:third_party/${name.replace("@", "").replace("/", "-")}-${entry.version}.tgz`;
}

if (process.argv[2] === "use") {
  writeFileSync("package-lock.json", JSON.stringify(lock, null, 2));
} else {
  const options = ["--loglevel=warn", "--pack-destination=third_party"];
  execFileSync("npm", ["pack", ...options, ...wanted], { stdio: "inherit" });
}
