// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/async/run_all.h"
#include "shared/formats/kube/image_pins.h"
#include "shared/protocol/deployment/runner.h"

namespace qd::deploy {
namespace {

using kube::stringAt;

constexpr qsizetype kParallelPulls = 4;

/// Returns the pods' nodes.
QStringList noteUse(Execution &run, const QJsonObject &workload, const QList<QJsonObject> &pods)
{
    QStringList nodes;
    for (const QJsonObject &pod : pods) {
        run.oldPods += podIdOf(pod);
        nodes += stringAt(pod, "spec.nodeName");
    }
    for (const QJsonObject &container : containersOf(templateOf(workload))) {
        const QString image = stringAt(container, "image");
        QString pin = kube::imagePinsOf(podOf(workload)).value(image).toString();
        QStringList
            running; // pods without a pin, and those of release 0.5, may have followed the tag
        for (const QJsonObject &pod : pods) {
            for (const QJsonObject &status : containerStatusesOf(pod)) {
                if (stringAt(status, "image") == image &&
                    (pin.isEmpty() || kube::imagePinsOf(pod).value(image) == pin))
                    running += stringAt(status, "imageID");
            }
        }
        running.removeAll(QString());
        if (!running.contains(pin.section(u' ', 0, 0)))
            pin = running.value(0, pin);
        if (pin.startsWith(u"sha256:"))
            run.oldImages.insert(imageKey(workload, image), pin);
    }
    return nodes;
}

bool isLatest(const QString &image)
{
    return image.endsWith(u":latest") || !image.section(u'/', -1).contains(u':');
}

/// The pods run `pin`, but would return to the template's. Only pins of one form are comparable,
/// because without its manifest, an image of another architecture looks like another version.
bool hasOutdatedPin(const ImageNeed &need, const QString &pin)
{
    const QString bound = kube::imagePinsOf(podOf(need.workload)).value(need.image).toString();
    return !bound.isEmpty() && bound.contains(u' ') == pin.contains(u' ') &&
           !kube::isSameImage(bound, pin);
}

ImageNeed
needOf(const Order &order, const Execution &run, const Change &change, const QJsonObject &container)
{
    const QString image = stringAt(container, "image");
    const QString key = imageKey(change.object, image);
    ImageNeed need{change.object, {}, image, stringAt(container, "imagePullPolicy")};
    need.restarts = restartsPods(change);
    need.previous = run.oldImages.value(key);
    need.isExact =
        order.plan.application.images.contains(key) && !order.options.renews(nameOf(change.object));
    // A rollback leaves a finished Job missing. It must not return with the image that has failed.
    const QString last = change.before.isEmpty() ? order.previous.images.value(key) : need.previous;
    need.pin = order.plan.application.images.value(key, run.pulled.value(key, last));
    if (need.policy == u"Never")
        return need;
    const bool asks = order.options.renews(nameOf(change.object)) || need.policy == u"Always" ||
                      (need.policy.isEmpty() && isLatest(image) && need.restarts);
    need.policy = asks && !need.isExact ? "Always" : "IfNotPresent";
    return need;
}

Task<> pullEach(Target *target, QList<ImageNeed> *queue, Execution *run)
{
    while (!queue->isEmpty()) {
        const ImageNeed need = queue->takeFirst();
        const auto pins = co_await target->pull(need);
        if (!pins && pins.error().code == code::unsupported &&
            !run->deployment.options.pullsNewest) {
            if (need.restarts)
                run->deployment.notes += "Images were not pulled first: " + pins.error().text();
            continue;
        }
        if (!pins) {
            queue->clear();
            co_return fail(pins.error().during(nameOf(need.workload)));
        }
        if (pins->pin.isEmpty() || templateOf(need.workload).isEmpty())
            continue;
        const QString key = imageKey(need.workload, need.image);
        const bool isSame = kube::isSameImage(pins->pin, need.previous);
        run->images.insert(key, isSame ? pins->previous : pins->pin);
        if (!need.previous.isEmpty())
            run->oldImages.insert(key, pins->previous);
        if (need.restarts || hasOutdatedPin(need, run->images[key]) ||
            (!isSame && (!need.previous.isEmpty() || !need.isExact)))
            run->pinned += identityOf(need.workload);
    }
    co_return {};
}

} // namespace

Task<> pullImages(Target *target, Order order, Execution *run)
{
    QList<ImageNeed> needs;
    for (const Change &change : std::as_const(order.plan.changes)) {
        if (podOf(change.object).isEmpty())
            continue;
        QD_CO_TRY_ASSIGN(pods, co_await target->podsOf(change.before));
        const QStringList nodes = noteUse(*run, change.before, *pods);
        if (change.action == Change::Delete || change.action == Change::Keep ||
            order.mode == Order::Helm)
            continue;
        for (const QJsonObject &container : containersOf(podOf(change.object))) {
            ImageNeed need = needOf(order, *run, change, container);
            need.nodes = nodes;
            if (!need.previous.isEmpty())
                run->images.insert(imageKey(change.object, need.image), need.previous);
            if (need.restarts || !need.pin.isEmpty() || order.options.renews(nameOf(change.object)))
                needs += need;
        }
    }
    std::vector<Task<>> workers;
    while (std::ssize(workers) < kParallelPulls)
        workers.push_back(pullEach(target, &needs, run));
    auto all = runAllOrFail(std::move(workers));
    const auto pulled = co_await all;
    for (QStringList *list : {&run->oldPods, &run->pinned, &run->deployment.notes})
        list->removeDuplicates();
    co_return pulled;
}

} // namespace qd::deploy
