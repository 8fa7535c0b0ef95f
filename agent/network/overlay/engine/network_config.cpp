// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/engine/network_config.h"

#include "agent/network/overlay/engine/json_object.h"
#include "shared/base/invalid.h"

#include <array>

namespace qd::network {
namespace {

constexpr int kMaxNetworkLength = 28;
constexpr int kMaxSubnetLength = 30;
constexpr int kMaxVni = 9'999'999; ///< "flannel." and the number must fit in an interface name
constexpr qsizetype kMaxIgnoredNames = 5;
constexpr std::array<Subnet, 3> kReservedRanges{
    Subnet{0, 8}, Subnet{0x7f000000, 8}, Subnet{0xe0000000, 3}};

/// As in flannel, 0 selects the default.
Result<int> takeInteger(QJsonObject &object, const char *name, int fallback, int min, int max)
{
    const QJsonValue value = takeMember(object, name);
    const int number = value.isUndefined() ? 0 : value.toInt(-1);
    if (number == 0)
        return fallback;
    if (number < min || number > max) {
        return invalid(
            QStringLiteral("%1 must be an integer from %2 to %3").arg(name).arg(min).arg(max));
    }
    return number;
}

Result<Subnet> takeNetwork(QJsonObject &object)
{
    const QJsonValue value = takeMember(object, "Network");
    if (!value.isString())
        return invalid(R"(Network is required, for example {"Network": "10.244.0.0/16"})");
    const auto parsed = parseSubnet(value.toString());
    if (!parsed) {
        return invalid(
            "Network " + quoted(value.toString()) + " is not an IPv4 range such as 10.244.0.0/16");
    }
    const Subnet network = parsed->masked();
    if (network.length > kMaxNetworkLength)
        return invalid("Network " + network.text() + " is too small; the minimum is a /28");
    for (const Subnet &reserved : kReservedRanges) {
        if (reserved.overlaps(network)) {
            return invalid(
                "Network " + network.text() + " overlaps the reserved range " + reserved.text());
        }
    }
    return network;
}

Result<Ipv4>
takeBound(QJsonObject &object, const char *name, Ipv4 fallback, const NetworkConfig &config)
{
    const QJsonValue value = takeMember(object, name);
    const auto address = value.isUndefined() ? Ipv4(0) : parseIpv4(value.toString());
    if (!address)
        return invalid(QStringLiteral("%1 must be an IPv4 address").arg(name));
    if (*address == 0)
        return fallback;
    if (!config.network.contains(*address))
        return invalid(QStringLiteral("%1 is not in the range of the Network").arg(name));
    if (Subnet{*address, config.subnetLength}.masked().address != *address) {
        return invalid(QStringLiteral("%1 is not on a SubnetLen boundary (/%2)")
                           .arg(name)
                           .arg(config.subnetLength));
    }
    return *address;
}

Result<void> takeRange(QJsonObject &object, NetworkConfig &config)
{
    const int shortest = config.network.length + 2;
    const auto length =
        takeInteger(object, "SubnetLen", std::max(24, shortest), shortest, kMaxSubnetLength);
    QD_TRY(length);
    config.subnetLength = *length;
    const quint64 step = Subnet{0, *length}.size();
    const Ipv4 first = config.network.address;
    const auto min = takeBound(object, "SubnetMin", Ipv4(first + step), config);
    const auto max =
        takeBound(object, "SubnetMax", Ipv4(first + config.network.size() - step), config);
    if (!min || !max)
        return fail(min ? max.error() : min.error());
    if (*min > *max)
        return invalid("SubnetMin is above SubnetMax");
    config.subnetMin = *min;
    config.subnetMax = *max;
    return {};
}

Result<Backend> takeBackendType(QJsonObject &object)
{
    const QJsonValue value = takeMember(object, "Type");
    if (value.isUndefined())
        return Backend::Udp;
    const QString name = value.toString().toLower();
    for (const Backend each :
         {Backend::Udp, Backend::Vxlan, Backend::HostGateway, Backend::Alloc, Backend::WireGuard}) {
        if (name == backendName(each))
            return each;
    }
    const QString advice = QStringLiteral("; use vxlan, wireguard, host-gw, udp or alloc");
    static const QMap<QString, QString> clouds{
        {"aws-vpc", "AWS"},
        {"gce", "GCE"},
        {"ali-vpc", "Alibaba Cloud"},
        {"tencent-vpc", "Tencent Cloud"}};
    if (clouds.contains(name)) {
        return fail(
            code::unsupported, "the back end " + quoted(name) + " needs " + clouds.value(name) +
                                   " and is not supported" + advice);
    }
    return invalid(quoted(name) + ": unknown backend type" + advice);
}

void warnAboutRest(const QJsonObject &rest, const QString &prefix, NetworkConfig &config)
{
    QStringList names;
    for (const QString &key : rest.keys().mid(0, kMaxIgnoredNames))
        names.append(quoted(prefix + key));
    if (rest.size() > kMaxIgnoredNames)
        names.append(QStringLiteral("%1 more").arg(rest.size() - kMaxIgnoredNames));
    if (!names.isEmpty())
        config.warnings.append("Ignored in the network configuration: " + names.join(", "));
}

Result<void> takeBackend(QJsonObject &object, NetworkConfig &config)
{
    const QJsonValue value = takeMember(object, "Backend");
    if (!value.isUndefined() && !value.isObject())
        return invalid(R"(Backend must be an object, for example {"Type": "vxlan"})");
    QJsonObject settings = value.toObject();
    QD_TRY_ASSIGN(backend, takeBackendType(settings));
    config.backend = *backend;
    const bool isVxlan = isSwitchable(*backend); // wireguard keeps vxlan's settings for a switch
    if (isVxlan || *backend == Backend::Udp) {
        QD_TRY_ASSIGN(port, takeInteger(settings, "Port", isVxlan ? 8472 : 8285, 1, 65535));
        config.port = quint16(*port);
    }
    if (isVxlan) {
        QD_TRY_ASSIGN(vni, takeInteger(settings, "VNI", 1, 1, kMaxVni));
        config.vni = quint32(*vni);
        QD_TRY_ASSIGN(listenPort, takeInteger(settings, "ListenPort", 8285, 1, 65535));
        config.listenPort = quint16(*listenPort);
        config.isSwitching = takeMember(settings, "Switching").toBool();
        if (const QJsonValue nodes = takeMember(settings, "NodeTraffic"); nodes.isBool())
            config.nodeTraffic = nodes.toBool();
        else if (!nodes.isUndefined())
            return invalid("NodeTraffic must be true or false");
        if (config.isSwitching && config.listenPort == config.port)
            return invalid("ListenPort must differ from Port during a switch");
        if (takeMember(settings, "GBP").toBool()) // it changes the packet format
            return fail(code::unsupported, QStringLiteral("GBP is not supported"));
    }
    warnAboutRest(settings, QStringLiteral("Backend."), config);
    return {};
}

} // namespace

QString backendName(Backend backend)
{
    static constexpr std::array names{"udp", "vxlan", "host-gw", "alloc", "wireguard"};
    return QLatin1String(names.at(size_t(backend)));
}

bool NetworkConfig::allows(const Subnet &subnet) const
{
    return subnet.length == subnetLength && subnet == subnet.masked() &&
           subnet.address >= subnetMin && subnet.address <= subnetMax;
}

QString NetworkConfig::deviceOf(Backend each) const
{
    if (each == Backend::WireGuard)
        return kWireGuardDevice;
    if (each == Backend::Vxlan)
        return QStringLiteral("flannel.%1").arg(vni);
    return each == Backend::Udp ? QStringLiteral("flannel0") : QString();
}

int NetworkConfig::overheadBytes() const
{
    return isSwitchable(backend) ? 50 : backend == Backend::Udp ? 28 : 0;
}

Result<NetworkConfig> parseNetworkConfig(const QByteArray &json)
{
    auto object = parseJsonObject(json);
    QD_TRY(object);
    NetworkConfig config;
    QD_TRY_ASSIGN(network, takeNetwork(*object));
    config.network = *network;
    QD_TRY(takeRange(*object, config));
    QD_TRY(takeBackend(*object, config));
    warnAboutRest(*object, QString(), config);
    return config;
}

} // namespace qd::network
