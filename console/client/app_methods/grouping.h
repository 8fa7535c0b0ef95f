// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_orders/deploy.h"
#include "console/client/session/node_addresses.h"
#include "shared/formats/kube/json.h"
#include "shared/protocol/model/ingress.h"
#include "shared/protocol/model/object_state.h"
#include "shared/protocol/model/tls_certificate.h"

namespace qd::applications {

/// In the order of severity, with the numbers of the console's tones.
enum Health { Idle, Healthy, Progressing, Degraded, Failing };

Health healthOf(const QJsonObject &object, const deploy::Status &status);
/// What stands in for the agent's state with another Kubernetes.
ObjectState::State stateFor(Health health);
QString ingressUrl(const IngressSettings &ingress, const QString &host, bool isTls);

struct Group {
    static constexpr qsizetype kMaxParts = 100;

    QString source;  ///< as in deploy::Application, or "units"; empty for other tools
    QString summary; ///< its chart, or the description of its units
    Health tone = Idle;
    QString cause;
    QStringList urls;
    QVariantMap parts;          ///< by KIND/NAME: {name, note, tone, path}
    QList<QJsonObject> objects; ///< those that no other application uses
    QList<QJsonObject> shared;
    int revision = 0;
    bool isStopped = false;
    bool hasNewerImage = false;
    QString recordFault; ///< what its last revision shows, such as a missing object

    /// `known` is the agent's row, which may be empty. The agent does not read the revisions.
    ObjectState stateWith(ObjectState known) const;
    /// The worst part decides the health. `path` is the key for showObject().
    void addPart(const QString &name, const QString &path, Health state, const QString &note);
};

/// Groups objects into applications. Pure. Set the inputs, then call the functions.
struct Grouping {
    QHash<QString, deploy::Status> diagnoses; ///< by deploy::identityOf()
    IngressSettings ingress;
    QList<IngressRoute> routes;
    QMap<QString, TlsCertificate> certificates;
    QString nodeAddress;
    session::AddressBook addressBook;
    QMap<QString, Group> groups; ///< by "NAMESPACE/NAME", or "/NAME" for units

    /// Workloads must come first, then Services, then the rest.
    void addObject(const QJsonObject &object);
    /// An application's newest revision, after the objects.
    void addRevision(const deploy::Revision &revision);
    void addRoutes(Group &group, const QString &source, const QString &path) const;

private:
    QStringList usersOf(const QJsonObject &object) const;
    void addReferences(const QString &key, const QString &ns, const QJsonValue &value);
    void addUrls(Group &group, const QJsonObject &object) const;

    QHash<QString, QStringList> m_users; ///< applications, by the path of what they use
    QHash<QString, QList<std::pair<kube::StringMap, QString>>> m_podLabels; ///< by namespace
};

} // namespace qd::applications
