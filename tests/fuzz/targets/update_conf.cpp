// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/settings/resolve.h"
#include "agent/update/settings/window.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

Finding readUpdateConf(const QByteArray &input)
{
    const auto values = update::parseConf(input, "conf");
    if (!values)
        return {{}, values.error().text().right(12).toUtf8()};
    const auto merged = update::mergeConf(input, {{"GROUP", "a \"b\""}});
    const auto reread = update::parseConf(merged.value_or(QByteArray()), "conf");
    if (merged && (!reread || reread->value("GROUP").text != u"a \"b\""))
        return {"a merged value is not read back", {}};
    const update::Settings settings = update::resolveSettings({*values}, true);
    const auto window = update::Window::parse(settings.windowStart, settings.windowLength);
    if (!window && settings.rebootError.isEmpty())
        return {"an invalid window is not reported", {}};
    const QDateTime now = QDateTime::fromSecsSinceEpoch(1'800'000'000, Qt::UTC);
    if (window && *window) {
        const QDateTime opens = (*window)->nextOpen(now);
        if (opens < now || opens > now.addDays(7) || (*window)->nextOpen(opens) != opens)
            return {"the window does not open within a week", {}};
    }
    return {{}, (settings.engineError.right(8) + settings.rebootError.right(8)).toUtf8()};
}

QByteArrayList updateConfSeeds()
{
    return {
        "REBOOT_WINDOW_START=\"Thu 04:00\"\nREBOOT_WINDOW_LENGTH=1h30m\nREBOOT_STRATEGY=off\n",
        "# note\r\nGROUP='beta'\r\nSERVER=http://a.b/v1/update/ # own\r\nALL_PROXY=p:1\r\n"
        "NO_PROXY=.c,10.0.0.0/8\r\nRATE_LIMIT=1.5M\r\nexport HEALTH_DELAY=3\r\n"};
}

} // namespace

Target updateConfTarget()
{
    return {"update-conf", updateConfSeeds, readUpdateConf};
}

} // namespace qd::fuzz
