// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/volumes_from.h"

#include "shared/formats/kube/compose_runtime.h"

namespace qd::compose {
namespace {

// NOLINTNEXTLINE(misc-no-recursion): each service is added once
void addLenders(Workload &w, const Lender &borrower, QList<Lender> &lenders)
{
    // As in Docker, a later entry prevails.
    const std::vector<Value> &entries = w.model["services"][borrower.key]["volumes_from"].list();
    for (auto entry = entries.rbegin(); entry != entries.rend(); ++entry) {
        const Lender lender{
            entry->text().section(u':', 0, 0),
            borrower.isReadOnly || entry->text().endsWith(u":ro")};
        if (lender.key == u"container" || !w.context.spend(*entry, kValueCost) ||
            !w.context.expect(*entry, entry->accept("[^:]+(:r[ow])?"), "SERVICE[:ro]") ||
            std::ranges::count(lenders, lender.key, &Lender::key) > 0)
            continue;
        lenders += lender;
        addLenders(w, lender, lenders);
    }
}

} // namespace

QList<Lender> lendersOf(Workload &w)
{
    QList<Lender> lenders;
    addLenders(w, {w.key}, lenders);
    return lenders;
}

void shareOwnClaims(Workload &w, const QList<Lender> &lenders)
{
    using namespace kube::composepod;
    const bool isLender = w.survey.lenders.contains(w.key);
    if (isLender || !lenders.isEmpty())
        addProjectClaim(w);
    if (w.context.isPortable && !lenders.isEmpty())
        w.context.warn(
            w.service["volumes_from"], "In portable objects, it omits the VOLUMEs of images");
    if (w.context.isPortable)
        return;
    if (isLender)
        w.options[kLendsVolumes] = true;

    QJsonArray sources;
    for (const Lender &lender : lenders) {
        const QString service = objectName(lender.key);
        const QString name = kLenderVolumePrefix + service;
        const QJsonObject claim{{"claimName", service + ".volumes-0"}};
        w.volumes[name] = {{"name", name}, {"persistentVolumeClaim", claim}};
        append(
            w.options, kVolumesFrom,
            QJsonObject{{"service", service}, {"readOnly", lender.isReadOnly}});

        const Value &definition = w.model["services"][lender.key];
        sources += definition["image"].scalar;
        for (const Value &mount : definition["volumes"].items)
            sources += mount["target"].scalar;
    }
    // A container gets its mounts when it starts, so it must restart when a lender's may change.
    if (!sources.isEmpty())
        w.annotations["quarterdeck/checksum-volumes-from"] =
            sha256Hex(kube::toCompactJson({{"sources", sources}})).left(6);
}

} // namespace qd::compose
