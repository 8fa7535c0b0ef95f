// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/engine/flannel_options.h"

#include "agent/network/overlay/engine/json_object.h"
#include "shared/base/invalid.h"
#include "shared/formats/unitfile/environment.h"

#include <QDir>

namespace qd::network {
namespace {

/// Returns what was expected if the value is invalid, and null if it was applied.
using OptionSetter = const char *(*)(FlannelOptions &options, const QString &value);

const char *setPrefix(FlannelOptions &options, const QString &value)
{
    // Elsewhere, any local user could redirect traffic by writing a lease.
    const QString prefix = QDir::cleanPath(u'/' + value);
    if (prefix != kDefaultPrefix && !prefix.startsWith(kDefaultPrefix + u'/'))
        return "a key below /coreos.com/network, because other keys are not protected";
    options.prefix = prefix;
    return nullptr;
}

const char *setSubnetFile(FlannelOptions &options, const QString &value)
{
    options.subnetFile = value;
    return value.startsWith(u'/') ? nullptr : "an absolute path";
}

const char *setInterface(FlannelOptions &options, const QString &value)
{
    options.interface = value;
    return nullptr;
}

const char *setPublicIp(FlannelOptions &options, const QString &value)
{
    options.publicIp = parseIpv4(value).value_or(0);
    return options.publicIp != 0 ? nullptr : "an IPv4 address";
}

const char *setMasquerade(FlannelOptions &options, const QString &value)
{
    const QString word = value.toLower();
    options.masquerade = word == u"true" || word == u"t" || word == u"1";
    const bool isOff = word == u"false" || word == u"f" || word == u"0";
    return options.masquerade || isOff ? nullptr : "true or false";
}

const char *setRenewMargin(FlannelOptions &options, const QString &value)
{
    const int minutes = value.toInt();
    options.renewMarginMs = qint64(minutes) * 60'000;
    return minutes >= 1 && minutes < 24 * 60 ? nullptr : "minutes, from 1 to 1439";
}

} // namespace

Result<FlannelOptions> parseFlannelOptions(const QByteArray &text)
{
    static const QMap<QString, OptionSetter> setters{
        {"FLANNELD_ETCD_PREFIX", setPrefix},
        {"FLANNELD_SUBNET_FILE", setSubnetFile},
        {"FLANNELD_IFACE", setInterface},
        {"FLANNELD_PUBLIC_IP", setPublicIp},
        {"FLANNELD_IP_MASQ", setMasquerade},
        {"FLANNELD_SUBNET_LEASE_RENEW_MARGIN", setRenewMargin}};
    FlannelOptions options;
    QStringList ignored;
    const auto variables = unitfile::environmentMap(unitfile::parseEnvironmentFile(text));
    for (auto it = variables.cbegin(); it != variables.cend(); ++it) {
        if (it->isEmpty())
            continue;
        const OptionSetter set = setters.value(it.key());
        if (!set) {
            ignored.append(it.key());
        } else if (const char *expected = set(options, *it)) {
            return invalid("Invalid " + it.key() + u' ' + quoted(*it) + "; expected " + expected);
        }
    }
    if (!ignored.isEmpty()) {
        constexpr qsizetype maxLength = 300;
        options.warnings.append(
            "Ignored, because the overlay is part of the agent and uses its store: " +
            ignored.join(", ").left(maxLength));
    }
    return options;
}

} // namespace qd::network
