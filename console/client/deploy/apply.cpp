// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/deploy/revisions.h"
#include "console/client/kube/discovery.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/status.h"

namespace qd::deploy {
namespace {

using kube::stringAt;

constexpr std::chrono::milliseconds kPollInterval{400};

/// The execution of one plan.
struct Execution {
    kubeclient::Client client;
    Plan plan;
    Progress progress;
    QDeadlineTimer deadline;
    QHash<QString, Status> reported = {};
    kubeclient::Discovery served = {};

    void report(const QJsonObject &object, const Status &status)
    {
        if (std::exchange(reported[identityOf(object)], status) != status && progress)
            progress(nameOf(object), status);
    }

    Task<Status> check(Change change) const
    {
        const auto stored = co_await client.getStored(change.object, plan.application.ns);
        const bool isGone = !stored && kube::hasReason(stored.error(), "NotFound");
        if (!stored && !isGone)
            co_return Status{Status::Failing, stored.error().text()};
        if (change.action == Change::Delete)
            co_return Status{isGone ? Status::Done : Status::Waiting, isGone ? "Gone" : "Deleting"};
        if (!isGone)
            co_return co_await diagnose(client, *stored);
        const QJsonValue ttl = kube::valueAt(change.object, "spec.ttlSecondsAfterFinished");
        co_return Status{ttl.isDouble() ? Status::Done : Status::Failed, "It no longer exists"};
    }

    Task<> await(QList<Change> pending)
    {
        while (!pending.isEmpty()) {
            QStringList causes;
            const QList<Change> round = std::exchange(pending, {});
            for (const Change &change : round) {
                QD_CO_TRY_ASSIGN(status, co_await check(change));
                report(change.object, *status);
                if (status->state == Status::Done)
                    continue;
                causes.append(nameOf(change.object) + ": " + status->text);
                if (status->state == Status::Failed)
                    co_return fail("deploy.failed", causes.last());
                pending.append(change);
            }
            if (!pending.isEmpty() && deadline.hasExpired())
                co_return fail(code::deadline, "Timed out: " + causes.join("; "));
            if (!pending.isEmpty())
                co_await sleepFor(kPollInterval);
        }
        co_return {};
    }

    /// Deletes only this incarnation. A workload remains until its pods are gone.
    Task<> erase(QJsonObject stored)
    {
        if (served.kinds.isEmpty()) {
            auto discovery = kubeclient::discover(client);
            QD_CO_TRY_ASSIGN(found, co_await discovery);
            served = *found;
        }
        const QString group = stringAt(stored, "apiVersion").section(u'/', -2, -2);
        const auto *const kind = served.find(stringAt(stored, "kind") + u'.' + group);
        if (!kind)
            co_return fail(code::notFound, "The server does not list this kind");
        const bool hasPods = kube::valueAt(stored, "spec.template").isObject();
        QJsonObject options{{"propagationPolicy", hasPods ? "Foreground" : "Background"}};
        kube::setAt(options, "preconditions.uid", stringAt(stored, "metadata.uid"));
        const QString path = kind->type.path(
            stringAt(stored, "metadata.namespace"), stringAt(stored, "metadata.name"));
        const kubeclient::Request request{
            "DELETE", path, {}, "application/json", kube::toCompactJson(options)};
        const auto deleted = co_await client.send(request);
        if (!deleted && !kube::hasReason(deleted.error(), "NotFound"))
            co_return fail(deleted.error());
        co_return {};
    }

    Task<> disown(QJsonObject claim) const
    {
        QJsonObject patch;
        for (const QString &key : {kOwnerAnnotation, kSourceAnnotation})
            kube::setEntry(patch, "metadata.annotations", key, QJsonValue::Null);
        auto patching = client.patch(
            claimResource(), stringAt(claim, "metadata.namespace"),
            stringAt(claim, "metadata.name"), kube::PatchType::Merge, kube::toCompactJson(patch));
        QD_CO_TRY(co_await patching);
        co_return {};
    }

    Task<> execute(Change change)
    {
        if (change.disowns)
            co_return co_await disown(change.before);
        if (change.action == Change::Delete)
            co_return co_await erase(change.before);
        const QStringList needs =
            kube::annotationOf(change.object, "quarterdeck/depends-on").split(u',');
        QList<Change> awaited;
        for (const Change &other : std::as_const(plan.changes)) {
            if (needs.contains(nameOf(other.object) + "=ready") ||
                stringAt(other.object, "spec.names.kind") == stringAt(change.object, "kind")) {
                awaited.append(other);
                report(change.object, {Status::Waiting, "Waiting for " + nameOf(other.object)});
            }
        }
        if (change.action == Change::Replace) {
            QD_CO_TRY(co_await erase(change.before));
            awaited.append({Change::Delete, change.before});
        }
        QD_CO_TRY(co_await await(awaited));
        const kubeclient::WriteOptions options{plan.application.ns, false, true};
        QD_CO_TRY_ASSIGN(written, co_await client.apply(change.object, options));
        report(change.object, statusOf(written->object));
        co_return {};
    }

    /// Precedes the objects, so that the next plan knows those of an interrupted run.
    Task<> record()
    {
        const Application &app = plan.application;
        QD_CO_TRY_ASSIGN(history, co_await revisions(client, app));
        const Revision last = history->value(0);
        if (last.number != plan.baseRevision)
            co_return fail(code::conflict, app.name + " was deployed after this plan; plan again");
        if (last.application.objects == app.objects)
            co_return {};
        auto creation = client.create(encodeRevision(app, last.number + 1));
        const auto created = co_await creation;
        if (!created)
            co_return fail(created.error().during("Cannot record the revision"));
        for (const Revision &old : history->mid(kMaxRevisions - 1))
            plan.changes.append({Change::Delete, old.record, old.record});
        co_return {};
    }
};

} // namespace

Task<> apply(kubeclient::Client client, Plan plan, Progress progress, QDeadlineTimer deadline)
{
    Execution run{client, plan, progress, deadline};
    bool isRecorded = plan.application.objects.isEmpty();
    for (qsizetype index = 0; index < run.plan.changes.size(); ++index) { // record() appends
        const Change change = run.plan.changes.at(index);
        if (stringAt(change.object, "kind") != u"Namespace" && !std::exchange(isRecorded, true))
            QD_CO_TRY(co_await run.record());
        if (change.action == Change::Keep && !change.disowns)
            continue;
        const auto executed = co_await run.execute(change);
        if (!executed) {
            run.report(change.object, {Status::Failed, executed.error().text()});
            co_return fail(executed.error().during(nameOf(change.object)));
        }
    }
    co_return {};
}

Task<>
waitUntilReady(kubeclient::Client client, Plan plan, Progress progress, QDeadlineTimer deadline)
{
    plan.changes.removeIf([](const Change &change) { return change.action == Change::Keep; });
    Execution run{client, plan, progress, deadline};
    QD_CO_TRY(co_await run.await(plan.changes));
    // A container without a probe is ready for a moment even if it exits at once.
    co_await sleepFor(3 * kPollInterval);
    co_return co_await run.await(plan.changes);
}

} // namespace qd::deploy
