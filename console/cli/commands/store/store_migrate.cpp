// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/confirm.h"
#include "console/cli/core/live_rows.h"
#include "shared/protocol/api/methods/cluster.h"
#include "shared/protocol/api/methods/migration.h"

#include <QTimer>

namespace qd::cli {
namespace {

constexpr int kMigrateMs = 300'000;
constexpr int kSwitchSeconds = 60;

const QList<Option> kEtcdOptions{
    {"etcd-endpoints", "URLS", "client URLs of etcd, separated by commas (required)"},
    {"etcd-prefix", "PREFIX", "key prefix, which must be empty (default: /quarterdeck)"},
    {"etcd-cafile", "FILE", "CA certificates that verify etcd"},
    {"etcd-certfile", "FILE", "client certificate"},
    {"etcd-keyfile", "FILE", "private key of the client certificate"},
    {"etcd-username", "NAME", "user name"},
    {"etcd-password-file", "FILE", "file that contains the password"}};

/// Waits until every voter runs on etcd, and then reports.
class SwitchWatch : public QObject {
public:
    SwitchWatch(Invocation &run, api::MigrationReport report)
        : m_run(run)
        , m_report(std::move(report))
        , m_raft(run.client().subscribe(api::kRaft.name), &RaftStatus::nodeId)
    {
        m_raft.follow(this, [this] {
            if (m_raft.arrived() && waitingFor().isEmpty())
                finish();
        });
        const qint64 seconds = qMin<qint64>(run.values().number("wait", kSwitchSeconds), 86'400);
        QTimer::singleShot(int(seconds * 1'000), this, &SwitchWatch::finish);
    }

private:
    QStringList waitingFor() const
    {
        QStringList names;
        for (const RaftStatus &row : m_raft.values()) {
            if (!row.reachable || row.etcdPrefix.isEmpty() || row.leader.isEmpty())
                names.append(row.nodeName);
        }
        return m_raft.arrived() ? names : QStringList{"any node"};
    }

    void finish()
    {
        if (m_run.isOver())
            return;
        const QStringList waiting = waitingFor();
        QJsonObject json = api::toMap(m_report).toJsonObject();
        json.insert(u"unconfirmed", QJsonArray::fromStringList(waiting));
        if (m_run.json())
            m_run.out().json(json);
        else
            m_run.out().line(QStringLiteral("Copied and verified %1 keys up to index %2 under %3")
                                 .arg(m_report.keys)
                                 .arg(m_report.index)
                                 .arg(m_report.prefix));
        if (waiting.isEmpty() && !m_run.json())
            m_run.out().line(QStringLiteral("All nodes now use etcd"));
        if (!waiting.isEmpty())
            m_run.out().error(
                QStringLiteral("The data is in etcd, but the switch is not confirmed for %1. If "
                               "the state directory of such a node contains %2, rename that file "
                               "to external-etcd.json. Then restart its agent.")
                    .arg(waiting.join(u", "), m_report.settingsFile));
        m_run.finish(waiting.isEmpty() ? exit_status::done : exit_status::failed);
    }

    Invocation &m_run;
    api::MigrationReport m_report;
    LiveRows<RaftStatus> m_raft;
};

void migrateStore(Invocation &run)
{
    api::MigrationRequest request;
    for (const Option &option : kEtcdOptions) {
        if (!run.values().has(option.name))
            continue;
        const QString value = run.values().text(option.name);
        if (value.isEmpty() || (option.value == u"FILE" && !value.startsWith(u'/')))
            return run.wrongUsage(
                (value.isEmpty() ? QStringLiteral("--%1 is empty.")
                                 : QStringLiteral("--%1 must be an absolute path on the nodes."))
                    .arg(option.name));
        request.etcd.insert(option.name.section(u'-', 1), value);
    }
    if (!request.etcd.contains("endpoints"))
        return run.wrongUsage(QStringLiteral("--etcd-endpoints is required."));
    session::CallOptions options;
    options.deadlineMs = kMigrateMs;
    const auto watch = [&run](const api::MigrationReport &report) {
        run.keep(std::make_unique<SwitchWatch>(run, report));
    };
    withConsent(run, api::kStoreMigrate.name, api::toMap(request), "Migrate?", [=, &run] {
        run.then(run.call(api::kStoreMigrate, request, options), watch);
    });
}

} // namespace

QD_COMMAND(270)
Applet storeMigrateApplet()
{
    Applet applet;
    applet.words = QStringList{"store", "migrate"};
    applet.summary = "Move the cluster's data to an external etcd.";
    applet.details =
        "Rejects writes for a moment, copies the store with its TTLs and indexes, and verifies\n"
        "the copy. Then every agent restarts on etcd; workloads keep running. There is no way\n"
        "back. All voters must be up, and each must have the files at the given paths.";
    applet.options = kEtcdOptions;
    applet.options.append(
        {"wait", "SECONDS", "time to wait for the agents (default: 60)", {}, {}, true});
    applet.options.append(consentOption());
    applet.examples = QStringList{"qdctl store migrate --etcd-endpoints http://10.0.0.5:2379"};
    applet.exits = QStringList{"1 the migration was refused, or a node has not switched"};
    applet.run = migrateStore;
    return applet;
}

} // namespace qd::cli
