// SPDX-License-Identifier: GPL-3.0-or-later
// Applies the manifests in a directory of a Git repository, in the order of their names. It does
// not delete objects whose files are gone.
//
//   qdctl automation create deploy git-apply.js --schedule '*:0/5' \
//       --git https://git.example.org/site.git [DIRECTORY]

const directory = `${env.get("QD_CHECKOUT")}/${args[0] ?? "."}`;
const names = files.list(directory)
    .filter(entry => !entry.isDirectory && /\.(ya?ml|json)$/.test(entry.name))
    .map(entry => entry.name)
    .sort();
if (names.length === 0)
    throw new Error(`The directory ${args[0] ?? "."} has no manifests`);

for (const name of names) {
    const objects = cluster.kube.apply(files.readText(`${directory}/${name}`), { force: true });
    print(`${name}: ${objects.map(each => `${each.kind}/${each.metadata.name}`).join(", ")}`);
}
print(`Applied commit ${env.get("QD_COMMIT").slice(0, 12)}`);
