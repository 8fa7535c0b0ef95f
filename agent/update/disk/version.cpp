// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/disk/version.h"

#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"

#include <QRegularExpression>

namespace qd::update {
namespace {

std::pair<QVersionNumber, QStringList> versionOrder(const QString &version)
{
    static const QRegularExpression run(R"((\d+)|\D+)");
    qsizetype suffix = 0;
    const QVersionNumber numbers = QVersionNumber::fromString(version, &suffix).normalized();
    QStringList parts;
    for (const auto &part : run.globalMatch(version, suffix))
        parts.append(part.captured().rightJustified(part.hasCaptured(1) ? 64 : 0, u'0'));
    return {numbers, parts};
}

} // namespace

Result<QVersionNumber> parseVersion(const QString &text)
{
    if (!matchesWhole(text, R"((0|[1-9][0-9]{0,8})(\.(0|[1-9][0-9]{0,8})){2})"))
        return fail(
            code::badInput,
            QStringLiteral("Invalid version \"%1\"; expected three numbers, such as 1.2.0")
                .arg(text.left(64)));
    return QVersionNumber::fromString(text);
}

Result<void> checkPackageVersion(const QString &text)
{
    // apt reads a trailing + or - as a request to install or remove.
    return require(
        text.size() <= 64 &&
            matchesWhole(text, R"([0-9]{1,9}(\.[0-9]{1,9}){2}([.+-][A-Za-z0-9]+)*)"),
        "Invalid package version \"" + text.left(64) + "\"; expected one such as 0.2.0+git1");
}

bool isNewer(const QString &version, const QString &than)
{
    return versionOrder(version) > versionOrder(than);
}

} // namespace qd::update
