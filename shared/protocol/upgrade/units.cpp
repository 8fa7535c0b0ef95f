// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/upgrade/units.h"

#include "shared/formats/unitfile/support.h"
#include "shared/formats/unitfile/values.h"

namespace qd::upgrade {
namespace {

/// The previous engine ignored these, or ignored them on cgroup v2. ProtectClock= implies a list of
/// devices. So does PrivateDevices=, but its /dev had no others anyway.
bool isNewlyEnforced(const unitfile::Option &option)
{
    static const QStringList names{
        "AppArmorProfile", "DeviceAllow", "DevicePolicy", "IPAddressDeny", "ProtectClock"};
    return names.contains(option.name) && !option.value.isEmpty() && option.value != u"auto" &&
           unitfile::parseBool(option.value).value_or(true);
}

} // namespace

Findings checkUnitFile(const QString &name, const QString &text)
{
    const QList<unitfile::Option> options = unitfile::parse(text.toUtf8()).options;
    QStringList refused, enforced;
    for (const unitfile::UnappliedOption &each : unitfile::unappliedOptions(name, options)) {
        if (each.refusesUnit)
            refused += each.option.name + u'=';
    }
    for (const unitfile::Option &option : options) {
        if (isNewlyEnforced(option))
            enforced += option.name + u'=';
    }
    refused.removeDuplicates();
    enforced.removeDuplicates();

    Findings found;
    if (!refused.isEmpty())
        found +=
            {"unit-refused", "Unit/" + name,
             "It will not start again, because these settings cannot be applied: " +
                 refused.join(", "),
             "Correct or remove them"};
    if (!enforced.isEmpty())
        found +=
            {"unit-confinement", "Unit/" + name,
             "These settings will confine it, as under systemd: " + enforced.join(", "),
             "Remove them, or see that they allow what it needs and accept this"};
    return found;
}

} // namespace qd::upgrade
