// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/signing_request.h"
#include "agent/kube/kinds/rbac.h"
#include "shared/formats/kube/labels.h"
#include "shared/net/security/certificate_request.h"

#include <QSslCertificate>

// There is no built-in signer: the control port, the store and the peers trust the cluster's CA.
namespace qd::kube::kinds {
namespace {

using admission::Field;

constexpr const char *kSigningRequestFields = R"(
@certificates
CertificateSigningRequest kind: 1 metadata ObjectMeta; 2 spec CertificateSigningRequestSpec !;
  3 status CertificateSigningRequestStatus;
CertificateSigningRequestCondition: 1 type string !; 6 status string !; 2 reason string;
  3 message string; 4 lastUpdateTime time; 5 lastTransitionTime time;
CertificateSigningRequestSpec: 1 request bytes !; 7 signerName string !; 8 expirationSeconds *int32;
  5 usages []string; 2 username string; 3 uid string; 4 groups []string; 6 extra {}raw;
CertificateSigningRequestStatus: 1 conditions []CertificateSigningRequestCondition keys=type;
  2 certificate bytes;
)";

constexpr qsizetype kMaxSignerNameBytes = 571;
constexpr qsizetype kMaxChainBytes = 256 << 10;
constexpr qint64 kMinCertificateSeconds = 600;
constexpr const char *kKeyUsages =
    "any,cert sign,client auth,code signing,content commitment,crl sign,data encipherment,"
    "decipher only,digital signature,email protection,encipher only,ipsec end system,ipsec tunnel,"
    "ipsec user,key agreement,key encipherment,microsoft sgc,netscape sgc,ocsp signing,s/mime,"
    "server auth,signing,timestamping";

QJsonObject identityOf(const Requester &user)
{
    QJsonObject identity{
        {"username", user.name}, {"groups", QJsonArray::fromStringList(user.groups)}};
    if (!user.uid.isEmpty())
        setAt(identity, "uid", user.uid);
    for (auto each = user.extra.begin(); each != user.extra.end(); ++each)
        setEntry(identity, "extra", each.key(), QJsonArray::fromStringList(*each));
    return identity;
}

/// Approvers rely on the requester's identity, so the server writes it.
void completeSigningRequest(const Write &write, QJsonObject &object)
{
    QJsonObject identity = objectAt(write.previous, "spec");
    if (identity.isEmpty() && !write.user.name.isEmpty())
        identity = identityOf(write.user);
    for (const char *name : {"username", "groups", "uid", "extra"})
        setEntry(object, "spec", name, valueAt(identity, name));
}

void checkSignerName(const Field &signer)
{
    const QStringList parts = signer.text().split(u'/');
    signer.expectMaxLength(kMaxSignerNameBytes);
    if (parts.size() != 2 || !parts[0].contains(u'.') || !isDnsSubdomain(parts[0]) ||
        !std::ranges::all_of(parts[1].split(u'.'), isDnsSubdomain))
        signer.invalid(
            "must be a fully qualified domain and path of the form 'example.com/signer-name'");
    else if (signer.text() == u"kubernetes.io/legacy-unknown")
        signer.invalid("the legacy signerName is not allowed via this API version");
    else if (parts[0] == u"kubernetes.io")
        signer.warn("no certificate will be issued, because there are no built-in signers");
}

void validateSigningRequest(const Field &object, const QJsonObject &previous)
{
    const Field spec = object["spec"];
    if (!previous.isEmpty())
        return spec.expectUnchanged(valueAt(previous, "spec"));
    if (!security::isValidCertificateRequest(
            QByteArray::fromBase64(spec["request"].text().toLatin1())))
        spec["request"]
            .with("<request>")
            .invalid("must be a PEM block of the type CERTIFICATE REQUEST, signed by its own key");
    checkSignerName(spec["signerName"]);
    spec["expirationSeconds"].expectAtLeast(kMinCertificateSeconds);
    spec["usages"].require();
    const QStringList known = QString::fromLatin1(kKeyUsages).split(u',');
    QSet<QString> seen;
    for (const Field &usage : spec["usages"].elements()) {
        usage.expectOneOf(known);
        usage.expectUnique(seen);
    }
}

void stampConditions(const Write &write, QJsonObject &object)
{
    const QString now = formatTime(write.nowMs);
    QHash<QString, QJsonObject> earlier;
    for (const QJsonObject &condition : objectsAt(write.previous, "status.conditions"))
        earlier.insert(stringAt(condition, "type"), condition);
    QJsonArray stamped;
    for (QJsonObject condition : objectsAt(object, "status.conditions")) {
        const QJsonObject old = earlier.value(stringAt(condition, "type"));
        const bool isSame = stringAt(old, "status") == stringAt(condition, "status");
        for (const char *time : {"lastUpdateTime", "lastTransitionTime"})
            setIfAbsent(condition, time, isSame ? valueAt(old, time) : QJsonValue(now));
        stamped.append(condition);
    }
    if (!stamped.isEmpty())
        setAt(object, "status.conditions", stamped);
}

void checkSigningConditions(const Write &write, const Field &object)
{
    const Field conditions = object["status.conditions"];
    const QStringList verdicts{"Approved", "Denied", "Failed"};
    QSet<QString> types;
    for (const Field &condition : conditions.elements()) {
        condition["type"].require();
        condition["type"].expectUnique(types);
        condition["status"].expectOneOf(
            verdicts.contains(condition["type"].text()) ? QStringList{"True"}
                                                        : QStringList{"False", "True", "Unknown"});
    }
    if (types.contains("Approved") && types.contains("Denied"))
        conditions.forbidden("Approved and Denied conditions are mutually exclusive");
    for (const QString &type : verdicts) {
        const QJsonObject old = findCondition(write.previous, type);
        if (!old.isEmpty() && !types.contains(type))
            conditions.forbidden("updates may not remove a condition of type \"" + type + u'"');
        else if (
            !write.isApproval && type != u"Failed" &&
            old != findCondition(object.value().toObject(), type))
            conditions.forbidden("only the subresource approval sets the condition " + type);
    }
}

void checkIssuedCertificate(const Write &write, const Field &certificate)
{
    const QString old = stringAt(write.previous, "status.certificate");
    if (certificate.text() == old)
        return;
    if (write.isApproval)
        return certificate.forbidden("updates may not set certificate content");
    if (!old.isEmpty())
        return certificate.forbidden("updates may not modify existing certificate content");
    const QByteArray pem = QByteArray::fromBase64(certificate.text().toLatin1());
    if (pem.size() > kMaxChainBytes)
        return certificate.tooLong(kMaxChainBytes);
    if (const qsizetype blocks = pem.count("-----BEGIN ");
        blocks == 0 || QSslCertificate::fromData(pem).size() != blocks)
        certificate.with("<certificate data>").invalid("must consist of CERTIFICATE PEM blocks");
}

Result<void> writeSigningStatus(const Write &write, QJsonObject &object)
{
    stampConditions(write, object);
    const QString signer = stringAt(write.previous, "spec.signerName");
    const QString verb = write.isApproval ? "approve" : "sign";
    const auto isAllowedFor = [&](const QString &name) {
        return rbac::allows(
            write.state, *write.requester, {verb, "certificates.k8s.io", "signers", name});
    };
    if (write.requester &&
        (write.isApproval || valueAt(object, "status") != valueAt(write.previous, "status")) &&
        !isAllowedFor(signer) && !isAllowedFor(signer.section(u'/', 0, 0) + "/*"))
        return fail(forbiddenError(
            write.key,
            "user not permitted to " + verb + " requests with signerName \"" + signer + u'"'));
    admission::Findings findings;
    const Field root(findings, object);
    checkSigningConditions(write, root);
    checkIssuedCertificate(write, root["status.certificate"]);
    if (!findings.errors.isEmpty())
        return fail(invalidError(write.key, findings.errors));
    return {};
}

QJsonArray signingRequestCells(const Object &request, const QString &age, qint64)
{
    const QJsonObject &json = request.json;
    QString state = isConditionTrue(json, "Denied")     ? "Denied"
                    : isConditionTrue(json, "Approved") ? "Approved"
                                                        : "Pending";
    if (isConditionTrue(json, "Failed"))
        state += ",Failed";
    if (!stringAt(json, "status.certificate").isEmpty())
        state += ",Issued";
    const qint64 durationMs = durationAt(json, "spec.expirationSeconds");
    return {
        request.key.name,
        age,
        stringAt(json, "spec.signerName"),
        stringAt(json, "spec.username"),
        durationMs > 0 ? formatAge(durationMs) : QStringLiteral("<none>"),
        state};
}

} // namespace

const Kind kSigningRequest = define({
    .resource =
        {.kindName = "CertificateSigningRequest",
         .group = "certificates.k8s.io",
         .plural = "certificatesigningrequests",
         .shortName = "csr",
         .traits = Resource::Status | Resource::PathSegmentName},
    .fields = kSigningRequestFields,
    .complete = completeSigningRequest,
    .validate = validateSigningRequest,
    .columns = "Name,Age,SignerName,Requestor,RequestedDuration,Condition",
    .cells = signingRequestCells,
    .writeStatus = writeSigningStatus,
    .selectableFields = "spec.signerName",
});

qint64 expiryOfSigningRequest(const QJsonObject &request)
{
    constexpr qint64 kRetentionMs = 24 * 3'600'000;
    qint64 lastMs = parseTime(stringAt(request, "metadata.creationTimestamp")).value_or(0);
    for (const QJsonObject &condition : objectsAt(request, "status.conditions"))
        lastMs = std::max(lastMs, parseTime(stringAt(condition, "lastUpdateTime")).value_or(0));
    return lastMs + kRetentionMs;
}

} // namespace qd::kube::kinds
