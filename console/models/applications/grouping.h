// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/deploy/revisions.h"
#include "console/models/common/object_summary.h"
#include "shared/protocol/model/ingress.h"
#include "shared/protocol/model/tls_certificate.h"

namespace qd::models {

struct ApplicationGroup {
    static constexpr qsizetype kMaxParts = 100;

    QString source;  ///< as in deploy::Application, or "units"; empty for other tools
    QString summary; ///< its chart, or the description of its units
    Tone::Value tone = Tone::Neutral;
    QString cause;
    QStringList urls;
    QVariantMap parts;          ///< by KIND/NAME: {name, note, tone, path}
    QList<QJsonObject> objects; ///< those that no other application uses

    /// The worst part decides the health. `path` is the key for showObject().
    void addPart(const QString &name, const QString &path, Tone::Value state, const QString &note);
};

/// Groups objects and units into applications. Pure. Set the inputs, then call the functions.
struct ApplicationGrouping {
    QHash<QString, deploy::Status> diagnoses; ///< by deploy::identityOf()
    IngressSettings ingress;
    QList<IngressRoute> routes;
    QMap<QString, TlsCertificate> certificates;
    QString nodeAddress;
    QMap<QString, ApplicationGroup> groups; ///< by "NAMESPACE/NAME", or "/NAME" for units

    /// Workloads must come first, then Services, then the rest.
    void addObject(const QJsonObject &object);
    /// An application's newest revision, after the objects.
    void addRevision(const deploy::Revision &revision);
    void addUnit(const Unit &unit, bool isStale);

private:
    QStringList usersOf(const QJsonObject &object) const;
    void addReferences(const QString &key, const QString &ns, const QJsonValue &value);
    void addUrls(ApplicationGroup &group, const QJsonObject &object) const;
    void addRoutes(ApplicationGroup &group, const QString &source, const QString &path) const;

    QHash<QString, QStringList> m_users; ///< applications, by the path of what they use
    QHash<QString, QList<std::pair<kube::StringMap, QString>>> m_podLabels; ///< by namespace
};

} // namespace qd::models
