// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/deployment/record.h"

namespace qd::deploy {

QString Deployment::summary() const
{
    using namespace deploy::phase;
    static const QMap<QString, QString> texts{
        {kPulling, "Pulling images"},       {kBackingUp, "Taking a backup"},
        {kRestoring, "Restoring the data"}, {kVerifying, "Waiting until it is healthy"},
        {kRollingBack, "Rolling back"},     {kRefused, "Nothing was changed"},
        {kRolledBack, "Rolled back"},       {kUpgrading, "Upgrading the database"},
        {kLoading, "Loading the dump"}};
    return texts.value(phase, phase) + (cause.isEmpty() ? QString() : ": " + cause);
}

} // namespace qd::deploy
