// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/dns/engine/sky_records.h"

#include <algorithm>
#include <arpa/inet.h>

namespace qd::kube::dns {
namespace {

constexpr qint64 kDefaultSkyTtl = 3600;
constexpr qint64 kDefaultSkyPriority = 10;
constexpr qint64 kDefaultSkyWeight = 100;

Name labelsOfKey(const QString &key)
{
    return key.toUtf8().toLower().split('/').mid(2);
}

/// A key has to be a name, since it is the target of its SRV record.
bool isValidName(Name labels)
{
    const Name name = labels;
    std::ranges::reverse(labels);
    return !name.isEmpty() && parseName(QString::fromUtf8(labels.join('.'))) == name;
}

bool isWildcard(const QByteArray &label)
{
    return label == "*" || label == "any";
}

QByteArray packHostAddress(const QString &host)
{
    if (const auto address = network::parseIpv4(host))
        return packAddress(*address);
    QByteArray bytes(sizeof(in6_addr), '\0');
    return inet_pton(AF_INET6, host.toUtf8().constData(), bytes.data()) == 1 ? bytes : QByteArray();
}

QByteArray packText(const QByteArray &text)
{
    constexpr qsizetype kMaxStringBytes = 255;
    QByteArray bytes;
    for (qsizetype at = 0; at < text.size(); at += kMaxStringBytes) {
        const QByteArray part = text.mid(at, kMaxStringBytes);
        bytes.append(char(part.size())).append(part);
    }
    return bytes;
}

} // namespace

void SkyRecords::put(
    const QString &key, const QByteArray &value, std::optional<qint64> expirationUs)
{
    const Name name = labelsOfKey(key);
    m_entries.erase(name);
    if (value.size() > kMaxSkyValueBytes || !isValidName(name))
        return;
    const auto parsed = parseJsonObject(value);
    if (!parsed)
        return;
    QJsonObject fields; // SkyDNS ignores the case of field names
    for (auto field = parsed->begin(); field != parsed->end(); ++field)
        fields.insert(field.key().toLower(), field.value());
    const auto number = [&fields](std::string_view field, qint64 fallback, qint64 maximum) {
        const qint64 given = integerAt(fields, field);
        return given > 0 ? std::min(given, maximum) : fallback;
    };
    const QString host = stringAt(fields, "host");
    const QByteArray address = packHostAddress(host);
    m_entries[name] = {
        address,
        address.isEmpty() ? parseName(host) : Name(),
        quint16(number("port", 0, 0xffff)),
        quint16(number("priority", kDefaultSkyPriority, 0xffff)),
        quint16(number("weight", kDefaultSkyWeight, 0xffff)),
        packText(stringAt(fields, "text").toUtf8()),
        boolAt(fields, "mail"),
        quint32(number("ttl", kDefaultSkyTtl, 0x7fffffff)),
        expirationUs};
}

void SkyRecords::remove(const QString &key)
{
    const Name name = labelsOfKey(key);
    for (auto it = m_entries.lower_bound(name);
         it != m_entries.end() && isAtOrBelow(it->first, name);)
        it = m_entries.erase(it);
}

std::vector<SkyRecords::Entries::const_iterator> SkyRecords::match(const Name &pattern) const
{
    const Name prefix(pattern.begin(), std::ranges::find_if(pattern, isWildcard));
    const auto matches = [](const QByteArray &wanted, const QByteArray &label) {
        return wanted == label || isWildcard(wanted);
    };
    std::vector<Entries::const_iterator> found;
    for (auto it = m_entries.lower_bound(prefix);
         it != m_entries.end() && isAtOrBelow(it->first, prefix) && found.size() < kMaxRecords;
         ++it) {
        if (it->first.size() >= pattern.size() &&
            std::equal(pattern.begin(), pattern.end(), it->first.begin(), matches))
            found.push_back(it);
    }
    return found;
}

std::optional<Record> SkyRecords::recordOf(
    const Name &key, const Entry &entry, Type type, bool isExact, qint64 totalWeight)
{
    const bool isAddress = type == Type::A || type == Type::Aaaa;
    const bool hasHostName = !entry.host.isEmpty();
    const Name &target = hasHostName ? entry.host : key;
    const bool hasTarget = hasHostName || !entry.address.isEmpty();
    if (isAddress && entry.address.size() == (type == Type::A ? 4 : 16))
        return Record{{}, type, entry.ttl, entry.address, {}};
    if (hasHostName && (isAddress || (type == Type::Cname && isExact)))
        return Record{{}, Type::Cname, entry.ttl, {}, target};
    if (hasHostName && type == Type::Ptr && isExact)
        return Record{{}, type, entry.ttl, {}, target};
    if (type == Type::Txt && !entry.text.isEmpty())
        return Record{{}, type, entry.ttl, entry.text, {}};
    if (type == Type::Mx && entry.isMail && hasTarget)
        return Record{{}, type, entry.ttl, packNumbers({entry.priority}), target};
    if (type != Type::Srv || !hasTarget)
        return std::nullopt;
    const auto percent = quint16(qint64(entry.weight) * 100 / totalWeight);
    return Record{{}, type, entry.ttl, packNumbers({entry.priority, percent, entry.port}), target};
}

std::optional<Records> SkyRecords::find(const Name &name, Type type, qint64 nowUs) const
{
    const auto found = match(name);
    if (found.empty())
        return std::nullopt;
    std::map<quint16, qint64> weights; // by priority
    for (const auto &it : found)
        weights[it->second.priority] += it->second.weight;
    Records records;
    Records aliases;
    std::set<std::pair<QByteArray, Name>> seen;
    qint64 ttl = 0x7fffffff;
    for (const auto &it : found) {
        const Entry &entry = it->second;
        auto record = recordOf(it->first, entry, type, it->first == name, weights[entry.priority]);
        if (!record || !seen.emplace(record->data, record->target).second)
            continue;
        ttl = std::min<qint64>(ttl, record->ttl);
        if (entry.expirationUs)
            ttl = std::clamp<qint64>((*entry.expirationUs - nowUs) / 1'000'000, 0, ttl);
        (record->type == Type::Cname ? aliases : records).push_back(std::move(*record));
    }
    // A name has either one CNAME record or other records.
    if (records.empty() && !aliases.empty())
        records.push_back(aliases.front());
    for (Record &record : records) {
        record.name = name;
        record.ttl = quint32(ttl);
    }
    return records;
}

} // namespace qd::kube::dns
