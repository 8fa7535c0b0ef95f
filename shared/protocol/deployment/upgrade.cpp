// SPDX-License-Identifier: GPL-3.0-or-later
// Which image may open a database's data, and the upgrade to a new major version:
//
//     check --- record --- stop --- convert --- switch the data --- apply --- verify
//
// A pod converts a copy of the volume, and only reads the volume itself. So until the switch, a
// failure only has to start the old version again. The switch is a restore, which keeps the old
// data as a point of the timeline.
//
// A load has the same steps from the stop to the switch. Its pod serves the copy to the client,
// which runs the dump there and then confirms it.
#include "shared/base/invalid.h"
#include "shared/formats/kube/image_pins.h"
#include "shared/formats/kube/pod.h"
#include "shared/protocol/deployment/claims.h"
#include "shared/protocol/deployment/runner.h"

namespace qd::deploy {
namespace {

using kube::stringAt;

constexpr qsizetype kMaxUpgradeLineLength = 400;
/// The upgrade's script begins its lines for the user with these.
constexpr QLatin1String kErrorPrefix("Error: ");
constexpr QLatin1String kNotePrefix("Note: ");

Task<QStringList> readUpgradeLog(Target *target, QJsonObject pod, QString container)
{
    const auto log = co_await target->readLog(pod, container, false);
    if (!log)
        co_return QStringList(kNotePrefix + "Cannot read the log: " + log.error().text());
    QStringList lines;
    for (const QString &line : QString::fromUtf8(*log).split(u'\n', Qt::SkipEmptyParts))
        lines += line.left(kMaxUpgradeLineLength);
    co_return lines.mid(0, kLogLines);
}

/// Its writes would be missing from the converted data.
Task<> requireNoOtherUser(Target *target, QJsonObject own, QString claim)
{
    QD_CO_TRY_ASSIGN(pods, co_await target->listAll(referenceTo("Pod", target->namespaceOf(own))));
    for (const QJsonObject &pod : *pods) {
        for (const QJsonObject &volume : kube::objectsAt(pod, "spec.volumes")) {
            if (stringAt(volume, "persistentVolumeClaim.claimName") == claim &&
                nameOf(pod) != nameOf(own) && !kube::isPodTerminal(pod))
                co_return fail(kUnhealthy, nameOf(pod) + " has started on the volume " + claim);
        }
    }
    co_return {};
}

/// None while the pod may still succeed.
Task<std::optional<QString>> failureOf(Target *target, QJsonObject pod, Deployment *record)
{
    for (const QJsonObject &status : containerStatusesOf(pod)) {
        if (kube::integerAt(status, "state.terminated.exitCode") == 0)
            continue;
        QD_CO_TRY_ASSIGN(lines, co_await readUpgradeLog(target, pod, stringAt(status, "name")));
        record->log = *lines;
        if (lines->isEmpty() || !lines->last().startsWith(kErrorPrefix))
            co_return "its container has ended with " + stringAt(status, "state.terminated.reason");
        co_return record->log.takeLast().mid(kErrorPrefix.size());
    }
    if (stringAt(pod, "status.phase") == u"Failed")
        co_return statusOf(pod).text;
    co_return std::nullopt;
}

bool hasStartedToWork(const QJsonObject &pod)
{
    const auto runs = [](const QJsonObject &status) {
        return kube::valueAt(status, "state.running").isObject();
    };
    return stringAt(pod, "status.phase") != u"Pending" ||
           std::ranges::any_of(containerStatusesOf(pod), runs);
}

bool scalesUpFromZero(const Change &change)
{
    return change.action == Change::Update && isScalable(change.before) &&
           kube::integerAt(change.before, "spec.replicas") == 0 &&
           kube::integerAt(change.object, "spec.replicas") > 0;
}

} // namespace

Task<> checkDatabases(Target *target, Order order, Execution *run)
{
    const Options &options = order.options;
    const bool restores = !options.restoreFrom.isEmpty();
    QD_CO_TRY(require(
        !options.upgradesDatabase || !(restores || options.restoresData),
        "An upgrade keeps the old data itself, and cannot be combined with a restore"));
    run->upgrade = {};
    const QList<Change> changes = changesOf(order, *run);
    for (const Change &change : changes) {
        if (!restartsPods(change) && !scalesUpFromZero(change))
            continue;
        DatabaseNeed need{change, options, run->deployment.id, order.plan.baseRevision};
        need.images = run->images;
        need.oldImages = run->oldImages;
        need.restored = restores ? order.data.claims + run->claims : QStringList();
        const auto found = co_await target->checkDatabase(need);
        const bool mustKnow =
            options.upgradesDatabase || (options.keepsMajor && !options.onlyPrepares);
        if (!found && (mustKnow || found.error().code == kOtherMajor))
            co_return fail(found.error().during(nameOf(change.object)));
        if (!found) {
            run->deployment.notes += "The data of " + nameOf(change.object) +
                                     " was not checked: " + found.error().text();
        } else if (!found->claim.isEmpty()) {
            QD_CO_TRY(require(run->upgrade.claim.isEmpty(), "Upgrade one database at a time"));
            run->upgrade = *found;
        }
    }
    if (!options.upgradesDatabase)
        co_return {};

    QD_CO_TRY(require(
        !run->upgrade.claim.isEmpty(),
        "No service has data of an older PostgreSQL in its volumes, so there is nothing to "
        "upgrade"));
    if (!run->claims.contains(run->upgrade.claim))
        run->claims += run->upgrade.claim;
    order.data = {data::kDisplaced, {}, run->claims}; // all of their users have to stop
    order.options.restoreFrom = run->deployment.id;
    co_return co_await findClaims(target, order, run);
}

Task<bool> checkBeforeStart(Target *target, QList<Change> workloads, Execution run)
{
    Order order{{{run.deployment.ns, run.deployment.name}, workloads}};
    for (const Change &change : workloads) {
        const QJsonObject pins = kube::imagePinsOf(podOf(change.object));
        for (const QString &image : pins.keys())
            order.plan.application.images[imageKey(change.object, image)] = pins[image].toString();
    }
    auto checked = co_await pullImages(target, order, &run);
    if (checked)
        checked = co_await checkDatabases(target, order, &run);
    // A start must not depend on a registry or a node, and the pod reports its own failure to pull.
    if (!checked && checked.error().code == kOtherMajor)
        co_return fail(checked.error());
    co_return true;
}

Task<bool> prepareLoad(Target *target, Order order, QJsonObject workload, Execution *run)
{
    // This pulls nothing, and only finds the image that runs.
    const Change change{Change::Keep, workload, workload};
    Execution seen = *run;
    const Order looking{{order.plan.application, {change}}};
    QD_CO_TRY(co_await pullImages(target, looking, &seen));

    DatabaseNeed need{change, order.options, run->deployment.id, order.plan.baseRevision};
    need.images = seen.oldImages;
    QD_CO_TRY_ASSIGN(load, co_await target->checkDatabase(need));
    if (load->claim.isEmpty())
        co_return fail(kNoCopy, "the cluster does not find its data in a volume");

    QD_CO_TRY_ASSIGN(pod, kube::parseJsonObject(load->pod.toUtf8()));
    const auto admitted = co_await target->write(Target::Create, *pod, true);
    if (!admitted && !isTransient(admitted.error()))
        co_return fail(kNoCopy, "the pod for a copy is refused: " + admitted.error().text());
    QD_CO_TRY(admitted);
    run->upgrade = *load;
    co_return true;
}

Task<bool> convertDatabase(Target *target, Execution *run)
{
    QD_CO_TRY_ASSIGN(manifest, kube::parseJsonObject(run->upgrade.pod.toUtf8()));
    QD_CO_TRY(co_await requireNoOtherUser(target, *manifest, run->upgrade.claim));
    auto pod = co_await target->find(*manifest);
    if (pod && pod->isEmpty())
        pod = co_await target->write(Target::Create, *manifest);
    QD_CO_TRY(pod);

    const QString start =
        (run->deployment.options.loadsDump ? "Cannot load into " : "Cannot upgrade ") +
        run->upgrade.subject + ": ";
    QD_CO_TRY_ASSIGN(failure, co_await failureOf(target, *pod, &run->deployment));
    if (*failure)
        co_return fail(kUnhealthy, start + **failure);
    // A large database takes as long as it needs, but the pod has to start in time.
    if (!hasStartedToWork(*pod) && target->nowMs() >= run->deadlineMs)
        co_return fail(kUnhealthy, start + "its pod did not start: " + statusOf(*pod).text);
    if (stringAt(*pod, "status.phase") != u"Succeeded")
        co_return false;

    const QString last = stringAt(containersOf(*pod).last(), "name");
    QD_CO_TRY_ASSIGN(lines, co_await readUpgradeLog(target, *pod, last));
    for (const QString &line : *lines) {
        if (line.startsWith(kNotePrefix))
            run->deployment.notes += line.mid(kNotePrefix.size());
    }
    co_return true;
}

} // namespace qd::deploy
