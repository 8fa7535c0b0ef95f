// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/engine/trust.h"

#include "agent/kube/core/system_namespace.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/outside_services.h"

namespace qd::ingress {
namespace {

constexpr qsizetype kMaxCaLength = 16'384;

} // namespace

Result<Trust> parseTrust(const QString &ca, const QString &name)
{
    if (ca == kube::kUnverified)
        return Trust();
    QD_TRY(require(
        name.isEmpty() || kube::isDnsSubdomain(name),
        "Invalid backend-name; expected a DNS name in lower case"));
    Trust trust{{}, name};
    if (ca.size() <= kMaxCaLength) // a text field of one line turns line breaks into spaces
        trust.pinned = QSslCertificate::fromData(ca.toLatin1().replace("----- ", "-----\n"));
    trust.pinned.removeIf(std::mem_fn(&QSslCertificate::isNull));
    // Viewers can read a Service.
    QD_TRY(require(
        ca.isEmpty() || (!trust.pinned.isEmpty() && !ca.contains(u"PRIVATE KEY")),
        "Invalid backend-ca; expected none, or up to 16 KiB of certificates as PEM, without a "
        "key"));
    return trust;
}

Result<Trust> trustOf(const Backend &backend, const kube::State &state)
{
    const kube::ObjectPtr service = state.find({kube::Kind::Service, backend.ns, backend.service});
    if (backend.protocol != u"https" || !service)
        return Trust();
    // The upgrade's check names such a Service.
    if (kube::lacksBackendTrust(service->json) && kube::upgradeHistoryOf(state).isMigrated())
        return invalid(
            "The Service " + backend.service + " has no selector, so its certificate must be " +
            "verified. Annotate it with " + kube::kBackendCaAnnotation + " or " +
            kube::kBackendNameAnnotation);
    return parseTrust(
        kube::annotationOf(service->json, kube::kBackendCaAnnotation),
        kube::annotationOf(service->json, kube::kBackendNameAnnotation));
}

} // namespace qd::ingress
