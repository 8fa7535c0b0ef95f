// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/mesh/engine/members.h"

#include "agent/network/overlay/engine/lease.h"
#include "shared/base/invalid.h"

#include <QHostAddress>
#include <QRegularExpression>

namespace qd::mesh {
namespace {

constexpr int kMeshPrefixLength = 16;
constexpr qsizetype kMaxMemberNameLength = 253;

bool isMemberAddress(Ipv4 address)
{
    return address != networkOf(address).address && (address & kLinkAddressBit) == 0;
}

bool isInterfaceAddress(const QString &text)
{
    return !QHostAddress(text.section(u'/', 0, 0)).isNull() &&
           QHostAddress::parseSubnet(text).second > 0;
}

} // namespace

Subnet networkOf(Ipv4 address)
{
    return Subnet{address, kMeshPrefixLength}.masked();
}

Ipv4 addressOf(const Member &member)
{
    return network::parseIpv4(member.address).value_or(0);
}

QString memberKey(const QString &machineId)
{
    return QLatin1String(api::kMeshMembersKey) + u'/' + machineId;
}

bool isHost(const QString &text)
{
    static const QRegularExpression name(R"(\A\w[\w.-]{0,252}\z)");
    return text.contains(name) || (!text.contains(u'%') && !QHostAddress(text).isNull());
}

Result<void> checkOffer(const Member &member)
{
    static const QRegularExpression machineId(R"(\A[0-9a-f]{1,64}\z)");
    const auto areAll = [](const QStringList &list, auto isValid) {
        return list.size() <= kMaxAddresses && std::ranges::all_of(list, isValid);
    };
    const std::initializer_list<std::pair<bool, const char *>> rules{
        {member.machineId.contains(machineId), "machine ID"},
        {!member.name.isEmpty() && member.name.size() <= kMaxMemberNameLength, "name"},
        {member.site.size() <= kMaxMemberNameLength, "site"},
        {network::isWireGuardKey(member.publicKey.toLatin1()), "public key"},
        {member.formerAddress.isEmpty() || isHost(member.formerAddress), "former address"},
        {areAll(member.outside, isHost), "list of outside addresses"},
        {areAll(member.local, isInterfaceAddress), "list of local addresses"}};
    for (const auto &[holds, field] : rules)
        QD_TRY(require(holds, QStringLiteral("A mesh member has an invalid %1").arg(field)));
    return {};
}

Result<Member> parseMember(const QByteArray &json)
{
    QD_TRY_ASSIGN(member, kMemberFormat.decode<Member>(json));
    QD_TRY(checkOffer(*member));
    QD_TRY(require(isMemberAddress(addressOf(*member)), "A mesh member has an invalid address"));
    return *member;
}

bool isSameMember(const Member &before, const Member &after)
{
    return before.machineId == after.machineId && before.name == after.name &&
           before.publicKey == after.publicKey && before.address == after.address &&
           (after.formerAddress.isEmpty() || before.formerAddress == after.formerAddress);
}

QList<Member> peersOf(const Member &self, const QList<Member> &members)
{
    QList<Member> accepted{self};
    for (const Member &member : members) {
        const auto collides = [&member](const Member &other) {
            return other.machineId == member.machineId || other.address == member.address ||
                   other.publicKey == member.publicKey;
        };
        const Ipv4 address = addressOf(member);
        if (accepted.size() < kMaxMembers && checkOffer(member) && isMemberAddress(address) &&
            networkOf(addressOf(self)).contains(address) &&
            std::ranges::none_of(accepted, collides))
            accepted << member;
    }
    accepted.removeFirst();
    std::ranges::sort(accepted, {}, addressOf);
    return accepted;
}

Result<Subnet> chooseNetwork(const QString &text, const QList<network::UsedRange> &used)
{
    const QStringList defaults{"10.209.0.0/16", "10.173.0.0/16", "172.29.0.0/16"};
    QString conflict;
    for (const QString &each : text.isEmpty() || text == u"on" ? defaults : QStringList{text}) {
        const auto range = network::parseSubnet(each);
        if (!range || *range != networkOf(range->address) || network::isPublic(range->address) ||
            !QHostAddress(range->address).isGlobal())
            return invalid(
                "Invalid mesh range \"" + each + "\"; expected a private /16 such as " +
                defaults.first());
        conflict = network::findConflict(*range, used);
        if (conflict.isEmpty())
            return *range;
        conflict.prepend("The mesh range " + each + " overlaps ");
    }
    return invalid(conflict);
}

Ipv4 nextAddress(const Subnet &range, Ipv4 last, const QList<Member> &members)
{
    constexpr Ipv4 count = kLinkAddressBit - 2; // the last one's link address is the broadcast
    Q_ASSERT(members.size() < count);
    for (Ipv4 number = range.contains(last) ? last - range.address : 0;; ++number) {
        const Ipv4 address = range.address + number % count + 1;
        if (std::ranges::count(members, address, addressOf) == 0)
            return address;
    }
}

} // namespace qd::mesh
