// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>
#include <QHash>
#include <QObject>
#include <QSet>
#include <QThreadPool>
#include <functional>

namespace qd::etcd::auth {

/// Passwords as bcrypt hashes (crypt(5), "$2b$"). Hashing takes some 60 ms by design, so a thread
/// of its own does it: the agent's main thread goes on. A password that was found right is known
/// again by a keyed digest: a client with a name costs this once, however many of its calls come
/// together.
class Passwords : public QObject {
    Q_OBJECT
public:
    /// So many different passwords wait at most, for some 60 ms each.
    static constexpr qsizetype kMostWaiting = 1'000;
    using Checked = std::function<void(const Result<void> &)>;

    explicit Passwords(qsizetype mostWaiting = kMostWaiting, QObject *parent = nullptr);
    ~Passwords() override;

    /// `done` comes later, on this object's thread; an empty hash when the system has no bcrypt.
    void hash(const QByteArray &password, std::function<void(const QByteArray &)> done);
    /// `done` may come at once. code::denied: it is wrong. code::limit: too many others wait, and
    /// whether it is right nobody knows yet.
    void check(const QByteArray &hash, const QByteArray &password, Checked done);

private:
    QByteArray digest(const QByteArray &hash, const QByteArray &password) const;
    void decided(const QByteArray &mark, bool right);

    const qsizetype m_mostWaiting;
    QByteArray m_key; ///< of this process
    QSet<QByteArray> m_right;
    QHash<QByteArray, QList<Checked>> m_waiting; ///< by what is looked at
    QThreadPool m_worker;
};

} // namespace qd::etcd::auth
