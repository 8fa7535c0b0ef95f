// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/dns/engine/responder.h"

#include "agent/kube/core/settings.h"

#include <QHostAddress>
#include <algorithm>
#include <ldns/ldns.h>
#include <random>

namespace qd::kube::dns {
namespace {

using Packet = std::unique_ptr<ldns_pkt, decltype(&ldns_pkt_free)>;

constexpr qsizetype kPlainUdpBytes = 512;

const uint8_t *wireOf(const QByteArray &bytes)
{
    return reinterpret_cast<const uint8_t *>(bytes.constData());
}

/// Null if the message is malformed or has not exactly one question.
Packet decodePacket(const QByteArray &message)
{
    ldns_pkt *packet = nullptr;
    if (message.size() < LDNS_HEADER_SIZE || LDNS_QDCOUNT(wireOf(message)) != 1 ||
        ldns_wire2pkt(&packet, wireOf(message), size_t(message.size())) != LDNS_STATUS_OK)
        packet = nullptr;
    return {packet, ldns_pkt_free};
}

QByteArray encodePacket(const ldns_pkt *packet)
{
    uint8_t *wire = nullptr;
    size_t size = 0;
    if (ldns_pkt2wire(&wire, packet, &size) != LDNS_STATUS_OK)
        return {};
    QByteArray message(reinterpret_cast<const char *>(wire), qsizetype(size));
    free(wire);
    return message;
}

const ldns_rr *questionOf(const Packet &packet)
{
    return ldns_rr_list_rr(ldns_pkt_question(packet.get()), 0);
}

Name nameOf(const ldns_rr *record)
{
    const uint8_t *wire = ldns_rdf_data(ldns_rr_owner(record));
    Name name;
    for (; *wire != 0; wire += *wire + 1)
        name.prepend(QByteArray(reinterpret_cast<const char *>(wire + 1), *wire).toLower());
    return name;
}

ldns_rdf *newName(const Name &name)
{
    QByteArray wire(1, '\0');
    for (const QByteArray &label : name)
        wire.prepend(label).prepend(char(label.size()));
    return ldns_dname_new_frm_data(quint16(wire.size()), wire.constData());
}

void addRecords(ldns_pkt *packet, ldns_pkt_section section, const Records &records)
{
    for (const Record &record : records) {
        ldns_rr *added = ldns_rr_new();
        ldns_rr_set_owner(added, newName(record.name));
        ldns_rr_set_type(added, ldns_rr_type(record.type));
        ldns_rr_set_ttl(added, record.ttl);
        if (!record.data.isEmpty()) {
            ldns_rr_push_rdf(
                added, ldns_rdf_new_frm_data(
                           LDNS_RDF_TYPE_UNKNOWN, size_t(record.data.size()), record.data.data()));
        }
        if (!record.target.isEmpty())
            ldns_rr_push_rdf(added, newName(record.target));
        ldns_pkt_push_rr(packet, section, added);
    }
}

/// Drops the additional section and, if that is not enough, answers, which sets the flag TC.
QByteArray encodeWithin(ldns_pkt *packet, qsizetype limit)
{
    const auto shorten = [packet](ldns_pkt_section section, ldns_rr_list *list, size_t count) {
        while (ldns_rr_list_rr_count(list) > count)
            ldns_rr_free(ldns_rr_list_pop_rr(list));
        ldns_pkt_set_section_count(packet, section, quint16(count));
    };
    QByteArray message = encodePacket(packet);
    while (message.size() > limit) {
        if (ldns_pkt_arcount(packet) > 0) {
            shorten(LDNS_SECTION_ADDITIONAL, ldns_pkt_additional(packet), 0);
        } else {
            ldns_pkt_set_tc(packet, true);
            shorten(LDNS_SECTION_AUTHORITY, ldns_pkt_authority(packet), 0);
            shorten(
                LDNS_SECTION_ANSWER, ldns_pkt_answer(packet),
                size_t(ldns_pkt_ancount(packet) * limit / message.size()));
        }
        message = encodePacket(packet);
    }
    return message;
}

QByteArray forwardedQuery(const Name &name, ldns_rr_type type, quint16 id)
{
    const Packet query(
        ldns_pkt_query_new(newName(name), type, LDNS_RR_CLASS_IN, LDNS_RD), ldns_pkt_free);
    ldns_pkt_set_id(query.get(), id);
    ldns_pkt_set_edns_udp_size(query.get(), kMaxUdpResponseBytes);
    return encodePacket(query.get());
}

void addUpstream(ldns_pkt *response, const QByteArray &message, const Name &name, ldns_rr_type type)
{
    const Packet upstream = decodePacket(message);
    if (!upstream || nameOf(questionOf(upstream)) != name ||
        ldns_rr_get_type(questionOf(upstream)) != type) {
        ldns_pkt_set_rcode(response, LDNS_RCODE_SERVFAIL);
        return;
    }
    ldns_pkt_set_rcode(response, ldns_pkt_get_rcode(upstream.get()));
    ldns_pkt_set_tc(response, ldns_pkt_tc(upstream.get()));
    for (const auto &[section, list] :
         {std::pair(LDNS_SECTION_ANSWER, ldns_pkt_answer(upstream.get())),
          std::pair(LDNS_SECTION_AUTHORITY, ldns_pkt_authority(upstream.get()))}) {
        for (size_t i = 0; i < std::min(ldns_rr_list_rr_count(list), kMaxRecords); ++i)
            ldns_pkt_push_rr(response, section, ldns_rr_clone(ldns_rr_list_rr(list, i)));
    }
}

/// The records that addUpstream() passes on.
std::vector<ldns_rr *> cachedRecords(const Packet &packet)
{
    std::vector<ldns_rr *> records;
    for (const ldns_rr_list *list :
         {ldns_pkt_answer(packet.get()), ldns_pkt_authority(packet.get())}) {
        for (size_t i = 0; i < ldns_rr_list_rr_count(list); ++i)
            records.push_back(ldns_rr_list_rr(list, i));
    }
    return records;
}

/// The query's ID, opcode and flag RD with an error code.
QByteArray errorHeader(const QByteArray &query, ldns_pkt_rcode code)
{
    QByteArray header = query.first(2);
    header.append(char(LDNS_QR_MASK | (query[2] & (LDNS_OPCODE_MASK | LDNS_RD_MASK))));
    return header.append(char(code)).leftJustified(LDNS_HEADER_SIZE, '\0');
}

Packet emptyResponse(const Packet &query)
{
    Packet response(ldns_pkt_new(), ldns_pkt_free);
    ldns_pkt_set_id(response.get(), ldns_pkt_id(query.get()));
    ldns_pkt_set_qr(response.get(), true);
    ldns_pkt_set_rd(response.get(), ldns_pkt_rd(query.get()));
    ldns_pkt_set_ra(response.get(), true);
    ldns_pkt_push_rr(response.get(), LDNS_SECTION_QUESTION, ldns_rr_clone(questionOf(query)));
    if (ldns_pkt_edns(query.get()))
        ldns_pkt_set_edns_udp_size(response.get(), kMaxUdpResponseBytes);
    return response;
}

void addResolution(ldns_pkt *response, Resolution resolution, quint64 random)
{
    using Outcome = Resolution::Outcome;
    // Many clients use only the first address.
    const auto isAlias = [](const Record &record) { return record.type == Type::Cname; };
    std::shuffle(
        std::ranges::find_if_not(resolution.answers, isAlias), resolution.answers.end(),
        std::minstd_rand(quint32(random)));
    addRecords(response, LDNS_SECTION_ANSWER, resolution.answers);
    addRecords(response, LDNS_SECTION_ADDITIONAL, resolution.additional);
    if (!resolution.apex.isEmpty())
        addRecords(response, LDNS_SECTION_AUTHORITY, {Zone::startOfAuthority(resolution.apex)});
    ldns_pkt_set_aa(response, resolution.outcome != Outcome::Forward);
    if (resolution.outcome == Outcome::NoSuchName)
        ldns_pkt_set_rcode(response, LDNS_RCODE_NXDOMAIN);
    if (resolution.outcome == Outcome::Loop)
        ldns_pkt_set_rcode(response, LDNS_RCODE_SERVFAIL);
}

} // namespace

Action respond(
    const Zone &zone, qint64 nowUs, const Request &request,
    const std::optional<QByteArray> &upstream)
{
    const QByteArray &message = request.message;
    if (message.size() < LDNS_HEADER_SIZE || LDNS_QR_WIRE(wireOf(message)))
        return {};
    if (LDNS_OPCODE_WIRE(wireOf(message)) != LDNS_PACKET_QUERY)
        return {errorHeader(message, LDNS_RCODE_NOTIMPL)};
    // A query has one question and at most one other record, for EDNS.
    const bool isPlausible =
        message.size() <= kMaxQueryBytes && LDNS_ANCOUNT(wireOf(message)) == 0 &&
        LDNS_NSCOUNT(wireOf(message)) == 0 && LDNS_ARCOUNT(wireOf(message)) <= 1;
    const Packet query = decodePacket(isPlausible ? message : QByteArray());
    if (!query)
        return {errorHeader(message, LDNS_RCODE_FORMERR)};

    const Packet response = emptyResponse(query);
    const ldns_rr_type type = ldns_rr_get_type(questionOf(query));
    if (ldns_pkt_edns_version(query.get()) != 0) {
        ldns_pkt_set_edns_extended_rcode(response.get(), 1); // BADVERS
    } else if (
        ldns_rr_get_class(questionOf(query)) != LDNS_RR_CLASS_IN ||
        (type >= LDNS_RR_TYPE_IXFR && type <= LDNS_RR_TYPE_ANY)) {
        ldns_pkt_set_rcode(response.get(), LDNS_RCODE_REFUSED);
    } else {
        const Resolution found =
            zone.resolve(nameOf(questionOf(query)), Type(type), nowUs, request.client);
        const bool isForwarded = found.outcome == Resolution::Outcome::Forward;
        if (isForwarded && !upstream)
            return {{}, forwardedQuery(found.name, type, quint16(request.random >> 32))};
        addResolution(response.get(), found, request.random);
        if (isForwarded)
            addUpstream(response.get(), *upstream, found.name, type);
    }
    const auto udpLimit = std::clamp<qsizetype>(
        ldns_pkt_edns_udp_size(query.get()), kPlainUdpBytes, kMaxUdpResponseBytes);
    return {encodeWithin(response.get(), request.isTcp ? kMaxMessageBytes : udpLimit)};
}

bool isUsableResponse(const QByteArray &query, const QByteArray &response)
{
    if (response.size() < LDNS_HEADER_SIZE || !response.startsWith(query.left(2)) ||
        !LDNS_QR_WIRE(wireOf(response)))
        return false;
    const int code = LDNS_RCODE_WIRE(wireOf(response));
    return code == LDNS_RCODE_NOERROR || code == LDNS_RCODE_NXDOMAIN;
}

quint32 cacheLifetime(const QByteArray &query, const QByteArray &response)
{
    const Packet asked = decodePacket(query);
    const Packet packet = decodePacket(response);
    if (!asked || !packet || ldns_pkt_tc(packet.get()) ||
        nameOf(questionOf(packet)) != nameOf(questionOf(asked)) ||
        ldns_rr_get_type(questionOf(packet)) != ldns_rr_get_type(questionOf(asked)))
        return 0;
    constexpr size_t soaMinimumField = 6;
    quint32 lifetime = std::numeric_limits<qint32>::max();
    bool hasSoa = false;
    for (const ldns_rr *record : cachedRecords(packet)) {
        lifetime = std::min(lifetime, ldns_rr_ttl(record));
        if (ldns_rr_get_type(record) == LDNS_RR_TYPE_SOA &&
            ldns_rr_rd_count(record) > soaMinimumField) {
            lifetime =
                std::min(lifetime, ldns_rdf2native_int32(ldns_rr_rdf(record, soaMinimumField)));
            hasSoa = true;
        }
    }
    const bool isNegative = ldns_pkt_ancount(packet.get()) == 0 ||
                            ldns_pkt_get_rcode(packet.get()) != LDNS_RCODE_NOERROR;
    return isNegative && !hasSoa ? 0 : lifetime;
}

QByteArray withAge(const QByteArray &response, quint32 seconds)
{
    const Packet packet = decodePacket(response);
    if (!packet)
        return {};
    for (ldns_rr *record : cachedRecords(packet))
        ldns_rr_set_ttl(record, ldns_rr_ttl(record) - std::min(seconds, ldns_rr_ttl(record)));
    return encodePacket(packet.get());
}

QStringList parseResolvers(const QByteArray &resolvConf, const network::Subnet &services)
{
    constexpr qsizetype kMaxResolvers = 3;
    QStringList resolvers;
    for (const QByteArray &line : resolvConf.split('\n')) {
        const QStringList words = QString::fromLatin1(line).simplified().split(u' ');
        const QString address = words.value(1);
        if (words.first() == u"nameserver" && address != dnsAddress(services) &&
            !QHostAddress(address).isNull())
            resolvers.append(address);
    }
    return resolvers.mid(0, kMaxResolvers);
}

} // namespace qd::kube::dns
