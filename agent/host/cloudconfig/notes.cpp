// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/cloudconfig/notes.h"

#include "agent/host/cloudconfig/schema.h"

#include "shared/base/string_utils.h"
#include <QHash>

namespace qd::cloudconfig {

namespace {

struct IneffectiveKeys {
    const char *section; ///< a pattern
    const char *keys;    ///< a pattern
    const char *reason;
};

constexpr IneffectiveKeys kIneffectiveKeys[] = {
    {"fleet|flannel|locksmith", "endpoint|etcd_(?!prefix).*", "the agent uses its own store"},
    {"fleet", "(?!metadata|public_ip|agent_ttl|etcd_).*", "the agent has no such setting"},
    {"etcd2?", "peer_.*(file|auth)", "members use certificates of the cluster's CA"},
    {"etcd2?", "max_wals|max_snapshots|log_package_levels|enable_pprof|strict_reconfig_check",
     "the agent has no such setting"},
    {"etcd", "peers|peers_file", "the agent refuses to start; use initial_cluster or discovery"},
    {"etcd",
     "cluster_.*|max_re.*|peer_.*(timeout|interval)|retry_interval|snapshot|.*verbose|http_.*|"
     "graphite_host|trace",
     "it was removed after etcd 0.4"}};

void warnAt(QList<Finding> &out, const YamlNode &node, const QString &message)
{
    out.append({node.line, Finding::Kind::Warning, message});
}

/// Whether these endpoints mean the node's own store, which the agent uses anyway.
bool isOwnStore(const QByteArray &endpoints)
{
    return matchesWhole(
        QString::fromUtf8(endpoints),
        R"(((https?://)?(localhost|127\.0\.0\.1):(2379|4001)/?,? *)+)");
}

bool writesWorkerToken(const YamlNode *files)
{
    return files != nullptr && std::ranges::any_of(files->items, [](const YamlNode &file) {
               const YamlNode *const path = child(&file, "path");
               return path != nullptr && path->text == "/etc/quarterdeck/worker-token";
           });
}

void noteServiceKeys(const YamlNode &root, bool isLocalNode, QList<Finding> &out)
{
    const YamlNode *const coreos = child(&root, "coreos");
    for (const char *const name : {"etcd", "etcd2", "fleet", "flannel", "locksmith"}) {
        const YamlNode *const section = child(coreos, name);
        if (section == nullptr || section->kind != YamlNode::Kind::Map)
            continue;
        const QString sectionName = QString::fromLatin1(name);
        if (isLocalNode && matchesWhole(sectionName, "etcd2?|fleet")) {
            const bool hasMetadata = sectionName == u"fleet" && child(section, "metadata");
            if (section->keys.size() > int(hasMetadata))
                warnAt(
                    out, *section,
                    QStringLiteral("\"%1\" does not configure the agent of a local node%2")
                        .arg(sectionName, hasMetadata ? ", except for its metadata" : ""));
            continue;
        }
        for (const Field &field : serviceSchema(sectionName).fields) {
            const YamlNode *const value = section->find(field.key);
            if (value == nullptr || !fits(*value, field.type) || value->text.isEmpty() ||
                isOwnStore(value->text))
                continue;
            for (const IneffectiveKeys &rule : kIneffectiveKeys) {
                if (matchesWhole(sectionName, rule.section) && matchesWhole(field.key, rule.keys))
                    warnAt(
                        out, *value,
                        QStringLiteral("\"%1.%2\" is not supported: %3")
                            .arg(sectionName, field.key, QLatin1String(rule.reason)));
            }
        }
        const YamlNode *const proxy = child(section, "proxy");
        if (proxy != nullptr && !proxy->text.isEmpty() && proxy->text != "off" &&
            child(coreos, "fleet") != nullptr && !writesWorkerToken(child(&root, "write_files")))
            warnAt(
                out, *proxy,
                QStringLiteral(
                    "a proxy runs no fleet units unless it is a worker: write a token from "
                    "`qdctl cluster token --kind worker` to /etc/quarterdeck/worker-token"));
    }
}

/// A key from above the map's own line was merged in with "<<", and may be overridden.
void noteDuplicateKeys(const YamlNode &node, QList<Finding> &out)
{
    QHash<QString, int> lines;
    for (qsizetype i = 0; i < node.keys.size(); ++i) {
        const YamlNode &value = node.items[size_t(i)];
        if (const int earlier = lines.value(node.keys[i], -1); earlier >= node.line)
            warnAt(
                out, value,
                QStringLiteral("duplicate key \"%1\" replaces the one in line %2")
                    .arg(node.keys[i], QString::number(earlier)));
        lines.insert(node.keys[i], value.line);
    }
    for (const YamlNode &item : node.items)
        noteDuplicateKeys(item, out);
}

} // namespace

QList<Finding> ineffectiveParts(const YamlNode &root, bool isLocalNode)
{
    QList<Finding> out;
    noteDuplicateKeys(root, out);
    const YamlNode *const coreos = child(&root, "coreos");
    noteServiceKeys(root, isLocalNode, out);
    const YamlNode *const oem = child(coreos, "oem");
    const YamlNode *const id = child(oem, "id");
    if (oem != nullptr && !oem->items.empty() && (id == nullptr || id->text.isEmpty()))
        warnAt(out, *oem, QStringLiteral("\"oem\" has no id and is skipped"));
    return out;
}

} // namespace qd::cloudconfig
