// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/pairing.h"
#include "console/client/session/user_profiles.h"
#include "console/client/users/sign_in.h"
#include "console/models/clusters/connector.h"

namespace qd::window {

/// Clients of real clusters: the profiles of a configuration folder, and pairing into it.
class RemoteConnector final : public models::Connector {
public:
    /// `folder`: as of `--config`; `scriptProgram`: qdctl, which runs scripts.
    RemoteConnector(QString folder, QString scriptProgram);

    /// Asks for SSH passphrases and host keys.
    void setPrompter(const ssh::Prompter &prompter) { m_prompter = prompter; }

    QList<models::ProfileEntry> profiles() const override;
    void prepare(const QString &profile, const Done &done) override;
    void removeKey(const QString &profile, const Done &done) override;
    Result<std::unique_ptr<session::Client>> open(const QString &profile) override;
    void forget(const QString &profile) override;
    void beginPairing(
        const QString &token, const QString &address, const QString &via,
        std::function<void(const Result<QString> &)> done) override;
    void confirmPairing(
        const QString &profileName, std::function<void(const Result<QString> &)> done) override;
    void cancelPairing() override;
    bool needsSignIn(const QString &profile) const override;
    void enableProvisioning(provision::Environment &environment) const override;
    std::unique_ptr<models::ScriptRunner> scriptRunner(const QString &profile) override;

private:
    /// A name that stands for another cluster is not taken from it.
    Result<void> requireFree(const QString &name) const;
    void keep(
        const Result<session::Paired> &paired,
        const std::function<void(const Result<QString> &)> &done);
    /// Cancels the previous sign-in, which has the port. `done` gets the profile's name.
    void signIn(users::SignIn request, const std::function<void(const Result<QString> &)> &done);

    QString m_folder;
    QString m_scriptProgram;
    std::shared_ptr<session::UserProfiles> m_profiles;
    std::unique_ptr<session::Pairing> m_pairing;
    std::optional<users::SignIn> m_link; ///< takes the place of m_pairing
    std::unique_ptr<QObject> m_signIn;
    std::function<void(const Result<QString> &)> m_signedIn; ///< empty unless one is in flight
    ssh::Prompter m_prompter;
    /// Lives from prepare() until the next one for its profile, and is the context of its steps.
    struct Preparation : QObject {
        session::Route route; ///< open() takes it
    };
    std::map<QString, std::unique_ptr<Preparation>> m_preparations;
    QByteArray m_fingerprint; ///< of the authority that is being paired with
};

} // namespace qd::window
