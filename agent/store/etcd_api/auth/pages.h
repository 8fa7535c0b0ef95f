// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/etcd_api/auth/gate.h"
#include "agent/store/etcd_api/cluster_info.h"
#include "shared/net/http/answer.h"

#include <QObject>

namespace qd::etcd::auth {

/// /v2/auth: users, roles, and the switch (peer-contracts.md 1.9), with etcd's words. Unlike there,
/// a role that does not exist can not be given to a user.
class Pages : public QObject {
    Q_OBJECT
public:
    struct Limits {
        int firstReadMs;            ///< so long the first reads wait at most for a majority
        qsizetype waitingPasswords; ///< who comes when so many wait is told to try again
    };
    /// Both must outlive it. `store` reaches keys under /_qd.
    Pages(
        store::StoreClient &store, const ClusterInfo &cluster, const Limits &limits,
        QObject *parent = nullptr);

    /// Whether keys and members ask for a name and a password.
    bool isEnabled() const;
    /// Whether this member has heard who may do what, as the present leader knows it.
    bool isCertain() const;
    /// Whether reads may be answered by what this member has: soon after its start, and from then
    /// on.
    bool mayRead() const { return m_mayRead; }
    /// Whether who asks may do that to a key; the error is what he hears. `done` may come at once.
    void askKey(
        const Claim &claim, const QString &key, bool recursive, Access access,
        std::function<void(const Result<void> &)> done) const;
    /// For changes: runs `act` when it is off or who asks has the role root; else answers 401, or
    /// 503 when too many passwords wait to be checked.
    void forRoot(const Claim &claim, const http::Answer &answer, std::function<void()> act) const;

    using Certain = std::function<void(const Result<void> &)>;
    void whenCertain(Certain act) const;
    void whenReadable(std::function<void()> act) const;
    const Registry &registry() const { return m_registry; }
    /// Checks a password against the cluster's current users, and returns its hash.
    /// code::unsupported: authentication is off. code::denied: the name or password is wrong.
    void logIn(const Claim &claim, Registry::Done<QByteArray> done) const;

    /// `path` is what follows /v2/auth.
    void handle(const http::Request &request, QByteArrayView path, const http::Answer &answer);

private:
    /// What is kept of a request while its answer is under way.
    struct Call {
        http::Method method;
        QString name; ///< of the user or role; empty: all of them
        QByteArray body;
        http::Answer answer;
    };
    using Show = void (Pages::*)(const Call &);
    void admit(const Claim &claim, const Call &call, Show show);
    void askRoot(const Claim &claim, const http::Answer &answer, std::function<void()> act) const;
    Certain
    thenForRoot(const Claim &claim, const http::Answer &answer, std::function<void()> act) const;
    void whenCaughtUp(Certain act) const;
    void answerFirstReads() const;
    /// It changes whenever a leader becomes known.
    std::pair<quint64, quint64> leadership() const;

    void users(const Call &call);
    void user(const Call &call);
    void putUser(const Call &call);
    void createUser(const UserChange &change, const Call &call, int status);
    void updateUser(const User &before, const UserChange &change, const Call &call);
    void roles(const Call &call);
    void role(const Call &call);
    void putRole(const Call &call);
    void enabled(const Call &call);
    void enable(const Call &call);

    Result<void> rolesExist(const QStringList &names) const;
    void send(const http::Answer &answer, int status, const QByteArray &body = {}) const;
    void refuse(const http::Answer &answer, const Error &error) const;
    /// Answers with `body` once the change is there.
    Registry::Done<void> then(const Call &call, int status, const QByteArray &body = {});

    const ClusterInfo &m_cluster;
    const int m_firstReadMs;
    Registry m_registry;
    Passwords m_passwords;
    Gate m_gate;
    mutable bool m_enabled = false;
    mutable quint64 m_enabledAt = 0; ///< the store's index when that was read; 0 = never
    mutable std::pair<quint64, quint64> m_certainSince; ///< the leadership of then
    mutable bool m_mayRead = false;
    mutable std::vector<std::function<void()>> m_firstReads; ///< they wait until it may
    std::shared_ptr<Pages *> m_self; ///< answers of the store may come after this object
};

} // namespace qd::etcd::auth
