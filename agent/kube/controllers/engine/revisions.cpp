// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/engine/objects.h"
#include "agent/kube/controllers/engine/workload.h"
#include "agent/kube/kinds/workloads.h"

namespace qd::kube::controllers {
namespace {

/// With the hash, a revision's name fits in a label.
constexpr qsizetype kMaxRevisionPrefix = 52;

qint64 revisionNumberOf(const ObjectPtr &revision)
{
    return valueAt(revision->json, "revision").toInt();
}

/// Its data is the patch that `kubectl rollout undo` applies.
QJsonObject newRevision(const Object &owner, const QString &name, qint64 number)
{
    QJsonObject podTemplate = objectAt(owner.json, "spec.template");
    podTemplate.insert(u"$patch", "replace");
    QJsonObject revision = newDependent(kinds::kControllerRevision, owner);
    setAt(revision, "metadata.name", name);
    setAt(revision, "metadata.labels", valueAt(podTemplate, "metadata.labels"));
    setEntry(
        revision, "metadata.labels",
        owner.key.kind == Kind::DaemonSet ? kRevisionHashLabel : "controller.kubernetes.io/hash",
        name.section(u'-', -1));
    const QString cause = "kubernetes.io/change-cause";
    if (const QString text = annotationOf(owner.json, cause); !text.isEmpty())
        setEntry(revision, "metadata.annotations", cause, text);
    setAt(revision, "data.spec.template", podTemplate);
    setAt(revision, "revision", number);
    return revision;
}

} // namespace

QString revisionNameOf(const Object &workload)
{
    return workload.key.name.left(kMaxRevisionPrefix).replace(u'.', u'-') + u'-' +
           templateHash(objectAt(workload.json, "spec.template"), 0);
}

void recordRevision(const Input &input, Plan &plan)
{
    const Object &owner = *plan.subject;
    if (owner.deleting)
        return;
    std::vector<ObjectPtr> history = controlledBy(input.state, owner, kinds::kControllerRevision);
    std::ranges::stable_sort(history, {}, revisionNumberOf);
    const ObjectPtr latest = history.empty() ? nullptr : history.back();
    const qint64 next = latest ? revisionNumberOf(latest) + 1 : 1;
    const QString name = revisionNameOf(owner);
    const ObjectPtr existing = input.state.find({kinds::kControllerRevision, owner.key.ns, name});
    // A copy under another name will do for a DaemonSet, whose pods and status do not name it.
    if (owner.key.kind == Kind::DaemonSet && latest && latest != existing &&
        valueAt(latest->json, "data") == valueAt(newRevision(owner, name, next), "data")) {
        history.pop_back();
    } else if (!existing) {
        plan.create(kinds::kControllerRevision, newRevision(owner, name, next));
    } else if (
        existing != latest &&
        (existing->controllerUid == owner.uid || !controllerOf(input.state, *existing))) {
        QJsonObject json = existing->json;
        setAt(json, "metadata.ownerReferences", QJsonArray{referenceTo(owner)});
        setAt(json, "revision", next);
        plan.update(existing, json);
    }
    // A StatefulSet's pod is labelled with the name, and a DaemonSet's with the hash.
    QStringList used{name, stringAt(owner.json, "status.currentRevision")};
    for (const auto &entry : input.index.labelSetsOf(owner))
        used.append(entry.second.labels.value(kRevisionHashLabel));
    std::erase_if(history, [&](const ObjectPtr &each) {
        return each->deleting || used.contains(each->key.name) ||
               used.contains(each->key.name.section(u'-', -1));
    });
    const qint64 limit = std::max<qint64>(0, integerAt(owner.json, "spec.revisionHistoryLimit"));
    for (qint64 i = 0; i < std::ssize(history) - limit; ++i)
        plan.remove(history[size_t(i)]);
}

} // namespace qd::kube::controllers
