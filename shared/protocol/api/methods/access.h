// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"
#include "shared/protocol/model/access_entry.h"

namespace qd::api {

struct RevokeRequest {
    QString id;
    bool force = false;  ///< even if it is the last valid admin certificate
    bool dryRun = false; ///< check the request and change nothing
    QD_FIELDS(id, force, dryRun)
};

struct Revocation {
    AccessEntry entry;
    QStringList unenforcedOn; ///< members that may run a version without revocation
    QStringList alsoEnds;     ///< the tokens, invitations and namespace users that it has issued
    QD_FIELDS(entry, unenforcedOn, alsoEnds)
};

struct RenewedCertificate {
    QString certificate;
    QString ca;
    QD_FIELDS(certificate, ca)
};

struct RotationNode {
    QString name;
    QString state; ///< "waiting", "staged" (it has the new key) or "done"
    bool reachable = false;
    QD_FIELDS(name, state, reachable)
};

struct CaRotation {
    QString phase;       ///< "none", "distributing", "reissuing" or "complete"
    QString fingerprint; ///< of the newest CA
    QList<RotationNode> nodes;
    QList<AccessEntry> mustPairAgain;
    QD_FIELDS(phase, fingerprint, nodes, mustPairAgain)
};

struct CaFingerprint {
    QString fingerprint;
    QD_FIELDS(fingerprint)
};

struct CaKey {
    QString caKey;
    QD_FIELDS(caKey)
};

inline constexpr Method<NoParameters, Listing<AccessEntry>> kAccessList{
    "access.list", Access::Viewer, "List the certificates of nodes and consoles."};
inline constexpr Method<RevokeRequest, Revocation> kAccessRevoke{
    "access.revoke", Access::Admin, "Revoke a console's certificate."};
inline constexpr Method<NoParameters, RenewedCertificate> kAccessRenew{
    "access.renew", Access::Viewer, "Renew the calling console's certificate.", Effect::Change};
inline constexpr Method<NoParameters, CaRotation> kAccessRotateCa{
    "access.rotateCa", Access::Admin, "Start replacing the cluster's CA."};
inline constexpr Method<NoParameters, CaRotation> kAccessRotation{
    "access.rotation", Access::Viewer, "Get the progress of the last CA rotation."};
inline constexpr Method<CaFingerprint, CaKey> kAccessFetchCa{
    "access.fetchCa", Access::Node, "Get the key of the new CA from another member."};
inline constexpr Collection<AccessEntry> kAccess{
    "access", "id", "The certificates of nodes and consoles."};

} // namespace qd::api
