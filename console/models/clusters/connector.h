// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "console/models/script/script_runner.h"

#include <functional>
#include <memory>

namespace qd::provision {
struct Environment;
}

namespace qd::models {

struct ProfileEntry {
    QString name;
    QString clusterName;
    QString address;  ///< the first one that is tried
    QString via = {}; ///< the SSH jump host, if any
};

/// Where a window's clients come from: the user's profiles and pairing, or a test's invention.
class Connector {
public:
    virtual ~Connector() = default;

    virtual QList<ProfileEntry> profiles() const = 0;
    using Done = std::function<void(const Result<void> &)>;
    /// Precedes open(): reads the key from the keychain and logs in to the jump host. It replaces
    /// an earlier call for that profile, and may call `done` at once.
    virtual void prepare(const QString & /*profile*/, const Done &done) { done({}); }
    /// Whether prepare() would wait for a browser. cancelPairing() ends that wait.
    virtual bool needsSignIn(const QString & /*profile*/) const { return false; }
    /// Precedes forget(): deletes the key from the keychain.
    virtual void removeKey(const QString & /*profile*/, const Done &done) { done({}); }
    /// A client that has begun to connect.
    virtual Result<std::unique_ptr<session::Client>> open(const QString &profile) = 0;
    virtual void forget(const QString &profile) = 0;

    /// Connects and answers with the authority's fingerprint; no secret has left.
    /// `via` is an SSH jump host or empty.
    virtual void beginPairing(
        const QString &token, const QString &address, const QString &via,
        std::function<void(const Result<QString> &)> done) = 0;
    /// The user has agreed: asks for a certificate and answers with the new profile's name.
    virtual void confirmPairing(
        const QString &profileName, std::function<void(const Result<QString> &)> done) = 0;
    virtual void cancelPairing() = 0;
    /// Replaces the demo's stand-ins with SSH and the user's profiles.
    virtual void enableProvisioning(provision::Environment & /*environment*/) const {}

    /// What runs scripts against the profile's cluster; null when there is nothing that could.
    virtual std::unique_ptr<ScriptRunner> scriptRunner(const QString &profile) = 0;
};

} // namespace qd::models
