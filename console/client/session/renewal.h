// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QObject>
#include <QTimer>
#include <memory>

namespace qd::api {
struct RenewedCertificate;
}

namespace qd::session {

class RemoteClient;
class UserProfiles;

/// Renews a profile's certificate over the client's connection: after two thirds of its lifetime,
/// and when the cluster has a new CA. The private key stays the same.
class Renewal : public QObject {
    Q_OBJECT
public:
    /// The client owns the result. Call it before the client connects.
    static Renewal *
    attach(RemoteClient &client, std::shared_ptr<UserProfiles> profiles, const QString &profile);
    /// The renewal attached to a client, or null.
    static Renewal *of(const QObject *client);

    /// Renews whether or not it is due.
    void renew();
    bool isRunning() const { return m_running; }

Q_SIGNALS:
    /// `warning` is empty after a success; otherwise it is for the user.
    void finished(const QString &warning);

private:
    Renewal(RemoteClient &client, std::shared_ptr<UserProfiles> profiles, QString profile);
    void renewIfDue();
    Result<void> save(const api::RenewedCertificate &renewed);

    RemoteClient &m_client;
    std::shared_ptr<UserProfiles> m_profiles;
    QString m_profile;
    QTimer m_timer;
    bool m_running = false;
};

} // namespace qd::session
