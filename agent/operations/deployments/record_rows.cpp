// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/deployments/record_rows.h"

#include "agent/kube/core/application_records.h"
#include "agent/operations/automations/catalog.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/app_task.h"
#include "shared/protocol/application/domains.h"
#include "shared/protocol/application/record.h"
#include "shared/protocol/application/restrictions.h"

namespace qd::deployments {
namespace {

ApplicationRecord rowOf(const QString &key, const kube::Object &secret)
{
    ApplicationRecord row{.key = key, .revision = secret.labels.value("version").toInt()};
    const auto defined =
        deploy::decodeRevision(secret.json).and_then([](const deploy::Revision &last) {
            return definition::definitionIn(QList<deploy::Revision>(1, last));
        });
    if (!defined) {
        row.error = "Its last revision cannot be read"; // the cause may quote a secret
        return row;
    }
    row.source = defined->source.kind;
    row.commit = defined->source.commit;
    for (const definition::Domain &domain : definition::domainsOf(*defined))
        row.domains += domain.host;
    for (const definition::Restrictions &each : definition::restrictionsOf(*defined)) {
        if (!std::ranges::all_of(each.options, &QString::isEmpty))
            row.restricted += each.host;
    }
    return row;
}

} // namespace

RecordRows::RecordRows(
    const operations::Context &context, const operations::RecordMirror &runs, Orders running)
    : m_state(context.kubernetes.state())
    , m_running(std::move(running))
    , m_automations(context.agent.store, automations::kRecords.chopped(1), automations::kFormat)
    , m_controller(
          context.runtime, {.name = "application rows",
                            .scope = operations::Scope::EveryNode,
                            .records = {&runs, &m_automations},
                            .isRelevant =
                                [](const kube::Change &change) {
                                    return kube::isApplicationRevision(change.object());
                                },
                            .delayMs = 100,
                            .step = std::bind_front(&RecordRows::refresh, this)})
{
    rpc::serve(context.agent.methods, api::kApplications, m_rows);
}

void RecordRows::refresh(operations::Step &)
{
    QMap<QString, kube::ObjectPtr> newest;
    for (const auto &[key, secret] : m_state.all(kube::Kind::Secret)) {
        const QString application = key.ns + u'/' + secret->labels.value("name");
        if (kube::isApplicationRevision(*secret) &&
            kube::revisionNumberOf(secret) > kube::revisionNumberOf(newest.value(application)))
            newest.insert(application, secret);
    }

    QMap<QString, ApplicationRecord> rows;
    const QHash<QString, ApplicationRecord> known = std::exchange(m_decoded, {});
    for (const auto &[key, secret] : newest.asKeyValueRange()) {
        const QString version = secret->uid + QString::number(secret->resourceVersion);
        rows[key] = m_decoded[version] =
            known.contains(version) ? known[version] : rowOf(key, *secret);
    }

    // A task or a first deployment can precede its application.
    const auto rowFor = [&rows](const QString &ns, const QString &name) -> ApplicationRecord & {
        ApplicationRecord &row = rows[ns + u'/' + name];
        row.key = ns + u'/' + name;
        return row;
    };
    for (const automations::Record &record : m_automations.all()) {
        if (const auto task = applications::taskOf(record.definition)) {
            ApplicationRecord &row = rowFor(task->ns, task->name);
            row.tasks += task->task;
            if (task->task == applications::kGitTask)
                row.repository = record.definition.git;
        }
    }
    for (const deploy::Deployment &order : m_running()) {
        ApplicationRecord &row = rowFor(order.ns, order.name);
        row.order = order.action.isEmpty() ? "deploy" : order.action;
        row.phase = order.phase;
        row.started = QDateTime::fromMSecsSinceEpoch(order.startedMs, Qt::UTC);
        row.timeoutSeconds = order.options.timeoutSeconds;
    }
    m_rows.assign(rows.values());
}

} // namespace qd::deployments
