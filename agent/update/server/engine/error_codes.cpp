// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/server/engine/error_codes.h"

namespace qd::update::server {
namespace {

/// The numbers are those of ActionExitCode in Flatcar's update_engine.
constexpr std::pair<int, const char *> kEngineErrors[] = {
    {1, "unspecified error"},
    {2, "the update check failed"},
    {3, "the offer could not be handled"},
    {4, "copying the running system failed"},
    {5, "the post-install step failed, for example for lack of an OEM or extension file"},
    {6, "the partition could not be made bootable"},
    {7, "the target partition could not be opened"},
    {8, "the kernel's target could not be opened"},
    {9, "the download failed"},
    {10, "the payload has the wrong hash"},
    {11, "the payload has the wrong size"},
    {12, "the payload could not be verified"},
    {13, "the payload does not describe the new partition"},
    {14, "the download could not be written"},
    {15, "the new partition has the wrong hash"},
    {16, "the new kernel has the wrong hash"},
    {17, "the payload is not signed"},
    {18, "the payload's signature does not match the machine's key"},
    {19, "the machine runs its second firmware"},
    {20, "the download could not be started or resumed"},
    {21, "the file is not a payload that this machine can install"},
    {22, "the payload's manifest has no signature"},
    {23, "the payload's manifest is invalid"},
    {24, "the metadata's signature could not be read"},
    {25, "the metadata's signature could not be checked"},
    {26, "the metadata has the wrong signature"},
    {27, "a part of the payload could not be hashed"},
    {28, "a part of the payload could not be applied"},
    {29, "a part of the payload has the wrong hash"},
    {30, "the server's response is empty"},
    {31, "the server's response is not XML"},
    {32, "the metadata has an invalid size"},
    {33, "the metadata's signature is invalid"},
    {34, "the server's response is invalid"},
    {35, "the machine's policy ignores the update"},
    {36, "the machine's policy defers the update"},
    {37, "the server returned an HTTP error"},
    {38, "a part of the payload has no hash"},
    {39, "the metadata has no signature"},
    {40, "the machine is backing off after failures"},
    {41, "the reset after the installation failed"},
    {42, "the new PCR policy has the wrong hash"},
    {43, "the new PCR policy could not be sent to PCR_POLICY_SERVER"},
    {44, "the update was rolled back"}};

constexpr qint64 kHttpErrorBase = 2000;

} // namespace

QString describeEngineError(qint64 errorCode)
{
    QString number = QStringLiteral("error code %1").arg(errorCode);
    if (const qint64 status = errorCode - kHttpErrorBase; status >= 100 && status < 600)
        return QStringLiteral("HTTP status %1 (%2)").arg(status).arg(number);
    for (const auto &[known, text] : kEngineErrors) {
        if (known == errorCode)
            return QStringLiteral("%1 (%2)").arg(QLatin1String(text), number);
    }
    return number;
}

} // namespace qd::update::server
