// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "tests/simulation/operations/pods.h"
#include "tests/simulation/operations/workflows/copies.h"

/// The model of conserved data: each acknowledged write is a token, such as "<12>". A token must be
/// found again unless a user has erased it. Backups do not count, because they expire.
namespace qd::opsim {

class Tokens {
public:
    /// The containers' program.
    void write(const Container &container);
    void erase(const QString &directory);
    qsizetype count() const { return m_claims.size(); }
    QString claimOf(int token) const { return m_claims.value(token); }

    /// The first token that is on no disk; 0 if there is none.
    int firstDestroyed() const { return firstMissingFrom(copiesOnDisks()); }
    /// The first that no list leads to, apart from the copies that may be deleted as redundant.
    int firstUnlisted() const;
    /// Those that are not in a current copy.
    QList<int> displaced() const;
    /// Prefers a current copy, and then the trash.
    static std::optional<ListedCopy> find(int token);

private:
    int firstMissingFrom(const QStringList &directories) const;

    QMap<int, QString> m_claims; ///< "NAMESPACE/NAME", by token
    int m_last = 0;
};

} // namespace qd::opsim
