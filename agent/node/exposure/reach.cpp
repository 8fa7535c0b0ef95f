// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/exposure/reach.h"

#include "agent/node/firewall/denials.h"

#include <QSet>

namespace qd::exposure {
namespace {

using firewall::Match;
using firewall::Range;
using firewall::Rule;
using Verdict = Rule::Verdict;

// Beyond these limits, a port may be open to anyone.
constexpr int kMaxChainDepth = 32;
constexpr qint64 kMaxSteps = 20'000'000;

struct Attempt {
    const Listener &listener;
    QString interface;
    QHostAddress destination;
    Range source; ///< with the length 0: a client that no rule names

    bool isIpv4() const { return destination.protocol() == QAbstractSocket::IPv4Protocol; }
};

bool covers(const QList<Range> &ranges, const Range &inner)
{
    return std::ranges::any_of(ranges, [&inner](const Range &outer) {
        return outer.second <= inner.second && inner.first.isInSubnet(outer);
    });
}

bool hasValueOf(const Match &match, const Attempt &attempt)
{
    using enum Match::Field;
    switch (match.field) {
    case Family:
        return match.values.contains(attempt.isIpv4() ? u"ipv4" : u"ipv6");
    case Protocol:
        return match.values.contains(attempt.listener.protocol) ||
               match.values.contains(attempt.listener.protocol == u"tcp" ? u"6" : u"17");
    case Port:
        return std::ranges::any_of(match.values, [port = attempt.listener.port](const auto &each) {
            return each.section(u':', 0, 0).toInt() <= port &&
                   port <= each.section(u':', -1).toInt();
        });
    case Source:
        return covers(match.ranges, attempt.source);
    case Destination:
        return covers(match.ranges, {attempt.destination, 128});
    case Interface:
        return std::ranges::any_of(match.values, [&name = attempt.interface](const QString &each) {
            const bool isPrefix = each.endsWith(u'+') || each.endsWith(u'*');
            return isPrefix ? name.startsWith(each.chopped(1)) : name == each;
        });
    case State:
        return match.values.contains(u"new", Qt::CaseInsensitive);
    case AddressType:
        return match.values.contains(u"LOCAL");
    case Unknown:
        break;
    }
    return true;
}

class Evaluator {
public:
    explicit Evaluator(const firewall::Ruleset &set)
        : m_set(set)
    {
        for (const QList<Rule> &chain : set.chains) {
            for (const Rule &rule : chain)
                noteSources(rule);
        }
    }

    QStringList admitted(Attempt attempt)
    {
        if (passes(attempt, false))
            return {api::kAnyone};
        if (passes(attempt, true))
            return {api::kPerhapsAnyone};
        QList<Range> named = m_sources.values() + attempt.listener.allowed.value_or(QList<Range>());
        std::ranges::sort(named, {}, &Range::second);
        QList<Range> found;
        QStringList texts;
        for (const Range &range : std::as_const(named)) {
            attempt.source = range;
            if (range.first.protocol() != attempt.destination.protocol() || covers(found, range) ||
                !passes(attempt, true))
                continue;
            found << range;
            texts << range.first.toString() + u'/' + QString::number(range.second);
        }
        texts.sort();
        return texts;
    }

private:
    /// What a chain may do with a packet, other than drop it.
    struct Outcomes {
        bool accepts = false;
        bool returns = false;
    };

    /// Bans are many, and admit nobody.
    void noteSources(const Rule &rule)
    {
        for (const Match &match : rule.matches) {
            if (match.field == Match::Field::Source &&
                (rule.verdict != Verdict::Drop || match.isNegated))
                m_sources += QSet<Range>(match.ranges.begin(), match.ranges.end());
        }
    }

    /// If `isLenient`, a rule with an unknown match may apply or not. Otherwise the match
    /// holds only if it is negated, as for a client that is in no set.
    bool passes(const Attempt &attempt, bool isLenient)
    {
        const Listener &listener = attempt.listener;
        if (listener.allowed && !covers(*listener.allowed, attempt.source))
            return false;
        QList<firewall::Ruleset::Hook> hooks = m_set.hooks;
        if (listener.path == Listener::Path::ToPod &&
            m_set.chains.contains(QString("ip mangle ") + firewall::kDenialsChain))
            hooks.append({firewall::kUfwChain});
        return std::ranges::all_of(hooks, [&](const auto &hook) {
            const bool seesFamily = hook.chain.startsWith(attempt.isIpv4() ? u"ip " : u"ip6 ") ||
                                    hook.chain.startsWith(u"inet ");
            if (!seesFamily || (hook.isInput && listener.path != Listener::Path::Input))
                return true;
            const Outcomes outcomes = follow(hook.chain, attempt, isLenient, 0);
            return outcomes.accepts || (outcomes.returns && hook.accepts);
        });
    }

    Outcomes follow(const QString &chain, const Attempt &attempt, bool isLenient, int depth)
    {
        const auto holds = [&](const Match &match) {
            m_steps += match.values.size();
            return match.field == Match::Field::Unknown
                       ? isLenient || match.isNegated
                       : hasValueOf(match, attempt) != match.isNegated;
        };
        bool mayReturn = false;
        const QList<Rule> rules = m_set.chains.value(chain);
        for (const Rule &rule : rules) {
            if (++m_steps > kMaxSteps || depth > kMaxChainDepth)
                return {isLenient};
            if (rule.verdict == Verdict::None || !std::ranges::all_of(rule.matches, holds))
                continue;
            Outcomes own{rule.verdict == Verdict::Accept, rule.verdict == Verdict::Return};
            if (rule.verdict == Verdict::Jump || rule.verdict == Verdict::Goto)
                own = follow(rule.target, attempt, isLenient, depth + 1);
            if (own.accepts)
                return own;
            if (own.returns && rule.verdict == Verdict::Jump)
                continue;
            mayReturn |= own.returns;
            if (!isLenient ||
                std::ranges::count(rule.matches, Match::Field::Unknown, &Match::field) == 0)
                return {false, mayReturn};
        }
        return {false, true};
    }

    const firewall::Ruleset &m_set;
    QSet<Range> m_sources;
    qint64 m_steps = 0;
};

bool listensAt(const Listener &listener, const QHostAddress &address)
{
    const bool isIpv4 = address.protocol() == QAbstractSocket::IPv4Protocol;
    return listener.address == QHostAddress::Any ||
           listener.address == (isIpv4 ? QHostAddress::AnyIPv4 : QHostAddress::AnyIPv6) ||
           listener.address.isEqual(address, QHostAddress::ConvertV4MappedToIPv4);
}

} // namespace

QList<api::OpenPort> openPorts(const Machine &machine)
{
    Evaluator evaluator(machine.rules);
    QMap<QString, api::OpenPort> rows;
    for (const auto &[interface, address] : machine.addresses) {
        QSet<QString> taken;
        for (const Listener &each : machine.listeners) {
            const QString name = QString("%1/%2").arg(each.port, 5).arg(each.protocol);
            const Attempt attempt{each, interface, address, {address, 0}};
            if (!listensAt(each, address) || taken.contains(name) ||
                hasValueOf(each.interface, attempt) == each.interface.isNegated)
                continue;
            if (!each.allowed || each.path != Listener::Path::Forwarded) // else the others pass by
                taken += name;
            const QStringList from = evaluator.admitted(attempt);
            if (from.isEmpty())
                continue;
            api::OpenPort &row = rows[name + from.join(u' ') + each.reason];
            if (row.addresses.isEmpty()) {
                const QString id = address.toString() + u' ' + name.trimmed() + u' ' + each.reason;
                row = {id, {}, each.protocol, each.port, {}, from, each.reason};
            }
            row.addresses << address.toString();
        }
    }
    return rows.values();
}

} // namespace qd::exposure
