// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/engine/cluster_ranges.h"

#include "agent/network/overlay/engine/json_object.h"
#include "agent/network/overlay/engine/network_config.h"

#include <QJsonDocument>

namespace qd::network {
namespace {

constexpr int kRangesVersion = 1;

struct RangeKind {
    QString name;
    QString option;
    int minPrefix = 0;
    int maxPrefix = 0;
    QStringList defaults;
};

Result<Subnet> checkRange(const RangeKind &kind, const QString &text, const QList<UsedRange> &used)
{
    const auto refuse = [&](const QString &why) {
        return fail(code::badInput, "Invalid " + kind.name + ' ' + quoted(text) + ": " + why);
    };
    const auto range = parseSubnet(text);
    if (!range)
        return refuse("expected an IPv4 range such as " + kind.defaults.first());
    if (range->length < kind.minPrefix || range->length > kind.maxPrefix) {
        return refuse(QStringLiteral("the prefix length must be from %1 to %2")
                          .arg(kind.minPrefix)
                          .arg(kind.maxPrefix));
    }
    if (*range != range->masked())
        return refuse("it has host bits; the range starts at " + range->masked().text());
    if (!parseNetworkConfig(vxlanConfig(*range)))
        return refuse(QStringLiteral("it contains reserved addresses"));
    if (const QString conflict = findConflict(*range, used); !conflict.isEmpty())
        return refuse("it overlaps " + conflict + ". Choose another with " + kind.option);
    return *range;
}

Result<Subnet> chooseRange(const RangeKind &kind, const QString &text, const QList<UsedRange> &used)
{
    if (!text.isEmpty())
        return checkRange(kind, text, used);
    for (const QString &candidate : kind.defaults) {
        if (auto range = checkRange(kind, candidate, used))
            return range;
    }
    return fail(
        code::conflict, "No free " + kind.name + ": this machine has routes to " +
                            kind.defaults.join(", ") + ". Choose one with " + kind.option);
}

} // namespace

QString findConflict(const Subnet &range, const QList<UsedRange> &used)
{
    for (const UsedRange &each : used) {
        if (each.isRemote ? range.contains(each.range) : range.overlaps(each.range))
            return each.description;
    }
    return {};
}

Result<Subnet> choosePodRange(const QString &text, const QList<UsedRange> &used)
{
    const QStringList defaults{"10.244.0.0/16", "10.245.0.0/16", "172.28.0.0/16", "100.96.0.0/16"};
    return chooseRange({"pod network", "--pod-network", 8, 24, defaults}, text, used);
}

Result<Subnet> chooseServiceRange(const QString &text, const QList<UsedRange> &used)
{
    const QStringList defaults{
        kDefaultServiceRange.text(), "10.101.0.0/16", "172.29.0.0/16", "100.97.0.0/16"};
    return chooseRange(
        {"Service network", "--service-network", kMinServicePrefix, kMaxServicePrefix, defaults},
        text, used);
}

Result<ClusterRanges>
chooseClusterRanges(const QString &pods, const QString &services, QList<UsedRange> used)
{
    // A default gives way to a range that was requested.
    QList<UsedRange> usedOrPods = used;
    if (const auto requested = parseSubnet(pods))
        usedOrPods.append({*requested, "the pod network " + requested->text()});
    QD_TRY_ASSIGN(serviceRange, chooseServiceRange(services, usedOrPods));
    if (pods == u"none")
        return ClusterRanges{std::nullopt, *serviceRange};
    used.append({*serviceRange, "the Service network " + serviceRange->text()});
    return choosePodRange(pods, used).map([&](const Subnet &podRange) {
        return ClusterRanges{podRange, *serviceRange, !pods.isEmpty()};
    });
}

QByteArray vxlanConfig(const Subnet &network)
{
    return R"({"Network":")" + network.text().toLatin1() + R"(","Backend":{"Type":"vxlan"}})";
}

QByteArray encryptedConfig(const Subnet &network)
{
    return vxlanConfig(network).replace(R"("vxlan")", R"("wireguard","NodeTraffic":true)");
}

bool isPublic(Ipv4 address)
{
    for (const QStringView range :
         {u"0.0.0.0/8", u"10.0.0.0/8", u"100.64.0.0/10", u"127.0.0.0/8", u"169.254.0.0/16",
          u"172.16.0.0/12", u"192.168.0.0/16", u"198.18.0.0/15", u"224.0.0.0/3"}) {
        if (parseSubnet(range).value_or(Subnet()).contains(address))
            return false;
    }
    return true;
}

QByteArray formatClusterRanges(const ClusterRanges &ranges)
{
    if (ranges == ClusterRanges())
        return {};
    QJsonObject json{
        {"version", kRangesVersion},
        {"pods", ranges.pods ? ranges.pods->text() : QString()},
        {"services", ranges.services.text()},
        {"arePodsRequested", ranges.arePodsRequested}};
    if (ranges.isEncrypted)
        json.insert(u"isEncrypted", true);
    return QJsonDocument(json).toJson();
}

Result<ClusterRanges> parseClusterRanges(const QByteArray &json)
{
    if (json.isEmpty())
        return ClusterRanges();
    QD_TRY_ASSIGN(object, parseJsonObject(json));
    const QString podText = object->value(u"pods").toString();
    const auto pods = parseSubnet(podText);
    const auto services = parseSubnet(object->value(u"services").toString());
    if (object->value(u"version").toInt() != kRangesVersion || !services ||
        (!pods && !podText.isEmpty()))
        return fail(code::corrupt, QStringLiteral("unknown version or invalid range"));
    return ClusterRanges{
        pods, *services, object->value(u"arePodsRequested").toBool(),
        object->value(u"isEncrypted").toBool()};
}

} // namespace qd::network
