// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/engine/shares.h"

namespace qd::ingress {
namespace {

/// The table is one value of the store, and the owners are another.
constexpr qsizetype kMaxTableBytes = 768 << 10;
constexpr qsizetype kMaxNamespaceBytes = 256 << 10;
constexpr qsizetype kMaxReservedBytes = 256 << 10;
constexpr qsizetype kCertificateEntryBytes = 48;
constexpr qsizetype kOwnerEntryBytes = 6;
constexpr qsizetype kMaxHostLength = 255;
/// For the stand-in that encodeTable() adds, and a verifier.
constexpr qsizetype kRestrictionBytes = 768;

using BytesByNamespace = QHash<QString, qsizetype>;
using NamespacedHosts = QSet<std::pair<QString, QString>>;

/// The largest limit for each namespace with which all of them fit.
qsizetype fairShare(const BytesByNamespace &wanted, qsizetype available)
{
    QList<qsizetype> sizes = wanted.values();
    std::ranges::sort(sizes);
    for (qsizetype i = 0; i < sizes.size(); ++i) {
        if (const qsizetype share = available / (sizes.size() - i); sizes.at(i) > share)
            return std::min(share, kMaxNamespaceBytes);
        available -= sizes.at(i);
        Q_ASSERT(available >= 0);
    }
    return kMaxNamespaceBytes;
}

/// Adds up what sources can take at most. Each call returns the namespace's total so far.
class Meter {
public:
    qsizetype addTls(const Source &source)
    {
        for (const Source::Tls &tls : source.tls) {
            for (const QString &host : tls.hosts)
                addCertificate(source.ns, host);
        }
        return m_totals[source.ns];
    }

    qsizetype addRoute(const Source &source, Route route)
    {
        if (!source.tls.isEmpty())
            addCertificate(source.ns, route.host);
        if (isFirstUse(m_hosts, source.ns, route.host))
            m_totals[source.ns] += route.host.size() + source.ns.size();
        if (!checkUsable(source, route))
            route.close(source.ns);
        if (route.isRestricted())
            m_totals[source.ns] += kRestrictionBytes + hashingCost(route.declared().value("users"));
        if (!checkMatch(route)) // it still takes its host
            route = {route.host.left(kMaxHostLength)};
        return m_totals[source.ns] += kFormat.encode(route).size();
    }

    const BytesByNamespace &totals() const { return m_totals; }

private:
    static bool isFirstUse(NamespacedHosts &seen, const QString &ns, const QString &host)
    {
        const bool isFirst = !seen.contains({ns, host});
        seen.insert({ns, host});
        return isFirst && checkHost(host);
    }

    /// HAProxy computes each hash when it loads. That time counts like space: a namespace has room
    /// for 32,768 rounds of bcrypt, and another hash of crypt(3) is worth 32.
    qsizetype hashingCost(const QString &users)
    {
        constexpr qsizetype kBytesPerRound = 8;
        if (m_userLists.contains(users))
            return 0;
        m_userLists += users;
        qsizetype rounds = 0;
        for (const QString &hash : users.split(":$").mid(1))
            rounds += hash.startsWith(u'2') ? 1 << hash.section(u'$', 1, 1).toInt() : 32;
        return rounds * kBytesPerRound;
    }

    void addCertificate(const QString &ns, const QString &host)
    {
        if (isFirstUse(m_tlsHosts, ns, host))
            m_totals[ns] += 2 * host.size() + kCertificateEntryBytes;
    }

    BytesByNamespace m_totals;
    NamespacedHosts m_hosts;
    NamespacedHosts m_tlsHosts;
    QSet<QString> m_userLists;
};

/// Returns the totals, which exceed `share` for the namespaces that were cut.
BytesByNamespace cutTo(QList<Source> &sources, qsizetype share)
{
    Meter meter;
    for (Source &source : sources) {
        if (meter.addTls(source) > share)
            source.tls.clear();
        qsizetype count = 0;
        while (count < source.routes.size() &&
               meter.addRoute(source, source.routes.at(count)) <= share)
            ++count;
        source.routes.resize(count);
    }
    return meter.totals();
}

} // namespace

QList<Source> withinShares(QList<Source> sources)
{
    const qsizetype share = fairShare(cutTo(sources, kMaxNamespaceBytes), kMaxTableBytes);
    if (share < kMaxNamespaceBytes)
        cutTo(sources, share);
    return sources;
}

Owners
reservedHosts(const QList<Source> &sources, const QList<Source> &admitted, const Owners &previous)
{
    Q_ASSERT(sources.size() == admitted.size());
    BytesByNamespace wanted;
    QHash<QString, qsizetype> totals; // of the namespace, up to each host
    for (qsizetype i = 0; i < sources.size(); ++i) {
        const QString &ns = sources.at(i).ns;
        for (const Route &route : sources.at(i).routes.mid(admitted.at(i).routes.size())) {
            if (previous.namespaces.value(route.host) == ns && !totals.contains(route.host))
                totals.insert(
                    route.host, wanted[ns] += route.host.size() + ns.size() + kOwnerEntryBytes);
        }
    }
    const qsizetype share = fairShare(wanted, kMaxReservedBytes);
    Owners reserved;
    for (const auto &[host, total] : totals.asKeyValueRange()) {
        if (total <= share)
            reserved.namespaces.insert(host, previous.namespaces.value(host));
    }
    return reserved;
}

} // namespace qd::ingress
