// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/common/event_rules.h"

#include <QRegularExpression>

namespace qd::models {

Tone::Value logTone(const ClusterEvent &event)
{
    if (event.severity == ClusterEvent::Severity::Info)
        return Tone::Neutral;
    return event.severity == ClusterEvent::Severity::Warning ? Tone::Warn : Tone::Bad;
}

Tone::Value logTone(const AuditRecord &record)
{
    if (record.result == AuditRecord::Outcome::Ok)
        return Tone::Good;
    return record.result == AuditRecord::Outcome::Unknown ? Tone::Warn : Tone::Bad;
}

ObjectLink linkOf(const ClusterEvent &event)
{
    static const QHash<QString, QString> subjectKinds{
        {"unit", "unit"},
        {"container", "container"},
        {"image", "image"},
        {"release", "release"},
        {"rollout", "updateGroup"}};
    static const QHash<QString, QString> nodeKinds{
        {"leader", "member"},     {"alarm", "member"},      {"quorum", "member"},
        {"update", "nodeUpdate"}, {"reboot", "nodeUpdate"}, {"network", "overlayNode"}};
    const QString group = event.kind.section(u'.', 0, 0);
    if (group == u"pod")
        return {"kube", "pods/" + event.subject, event.node};
    if (group == u"task" && event.node.isEmpty())
        return {"task", event.subject, {}};
    if (subjectKinds.contains(group) && !event.subject.isEmpty())
        return {subjectKinds.value(group), event.subject, event.node};
    if (event.node.isEmpty())
        return {};
    return {nodeKinds.value(group, QStringLiteral("node")), event.node, event.node};
}

ObjectLink linkOf(const AuditRecord &record)
{
    static const QHash<QString, QString> kinds{
        {"unit", "unit"}, {"nodeunit", "nodeUnit"}, {"store", "key"},           {"key", "key"},
        {"node", "node"}, {"raft", "member"},       {"container", "container"}, {"image", "image"}};
    if (record.target.isEmpty())
        return {};
    const QString group = record.action.section(u'.', 0, 0);
    if (record.protocol == u"kubernetes") // the target is NAMESPACE/NAME, or less
        return record.target.contains(u'/') ? ObjectLink{"kube", group + u'/' + record.target, {}}
                                            : ObjectLink();
    const bool isRouted = record.details.startsWith(u"node=");
    return {
        kinds.value(group), record.target,
        isRouted ? record.details.section(u' ', 0, 0).section(u'=', 1) : record.node};
}

QByteArray csvRecord(const QStringList &cells)
{
    static const QRegularExpression formula(QStringLiteral(R"(^(\s*[=+\-@]|[\t\r\n]))"));
    QStringList quoted;
    for (QString cell : cells) {
        if (cell.contains(formula))
            cell.prepend(u'\'');
        quoted.append(u'"' + cell.replace(u'"', QLatin1String("\"\"")) + u'"');
    }
    return quoted.join(u',').toUtf8() + "\r\n";
}

} // namespace qd::models
