// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QHostAddress>
#include <QMap>

/// The rules of iptables and nftables in one form, as far as they decide on a new connection. Pure.
namespace qd::firewall {

using Range = QPair<QHostAddress, int>;

struct Match {
    enum class Field {
        Unknown,
        Family,
        Protocol,
        Port,
        Source,
        Destination,
        Interface,
        State,
        AddressType,
    };
    Field field = Field::Unknown;
    QStringList values = {}; ///< a range of ports is "FIRST:LAST"
    bool isNegated = false;
    QList<Range> ranges = {}; ///< the values of Source and Destination
};

struct Rule {
    enum class Verdict { None, Accept, Drop, Return, Jump, Goto, Translate };
    QList<Match> matches;
    Verdict verdict = Verdict::None;
    QString target = {}; ///< a chain, or the address that Translate leads to

    /// Those of the first match of this field that is not negated.
    QStringList valuesOf(Match::Field field) const;
};

struct Ruleset {
    struct Hook {
        QString chain;
        bool isInput = false; ///< else prerouting, which forwarded packets pass too
        bool accepts = true;  ///< its policy
    };
    QMap<QString, QList<Rule>> chains; ///< by "FAMILY TABLE CHAIN", as nft names them
    QList<Hook> hooks;
};

inline constexpr qsizetype kMaxRulesetBytes = 16 << 20;
inline constexpr char kUfwChain[] = "ip filter ufw-user-input";

/// Adds the output of iptables-save. `family` is "ip" or "ip6".
Result<void> readIptables(Ruleset &set, const QString &family, const QByteArray &saved);
/// Adds the output of `nft --json list ruleset`, except the chains that `set` already has.
Result<void> readNftables(Ruleset &set, const QByteArray &json);

} // namespace qd::firewall
