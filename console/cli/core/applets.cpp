// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/applets.h"

#include "console/cli/core/list_view.h"

namespace qd::cli {

const QList<Applet> &applets()
{
    static const QList<Applet> all = withListOptions(
        QList<Applet>{
            pairApplet(), profileListApplet(), profileUseApplet(), profileRemoveApplet(),
            clusterHealthApplet(), clusterTokenApplet(), nodeListApplet(), nodeTopApplet(),
            nodeRemoveApplet()} +
        nodeTaskApplets() + workerApplets() + accessApplets() +
        QList<Applet>{
            raftStatusApplet(), raftAlarmsApplet(), raftPromoteApplet(), raftTransferApplet(),
            raftRestartApplet(), storeGetApplet(), storeSetApplet(), storeLsApplet(),
            storeRmApplet(), storeWatchApplet(), storeHistoryApplet(), storeExportApplet(),
            storeImportApplet(), storeStatsApplet(), storeMigrateApplet(), unitListApplet(),
            unitSubmitApplet(), unitEditApplet(), unitRolloutApplet()} +
        unitVerbApplets() + kvApplets() +
        QList<Applet>{
            unitDestroyApplet(), unitCatApplet(), unitStatusApplet(), journalApplet(),
            fleetApplet(), runApplet(), replApplet(), scriptHostApplet()} +
        QList<Applet>{eventsApplet(), captureApplet(), auditApplet(), doctorApplet()} +
        systemctlApplets() + systemctlAskApplets() + systemctlWebApplets() +
        systemctlNodeApplets() +
        QList<Applet>{systemctlSetApplet(), systemdRunApplet(), nodeShellApplet(), topApplet()} +
        locksmithApplets() + containerApplets() + traceApplets() + imageApplets() +
        networkApplets() + kubeconfigApplets() + podApplets() + releaseApplets() +
        rolloutApplets() + updateApplets() + cloudConfigApplets() + QList<Applet>{logsApplet()} +
        helpApplets() + completionApplets());
    return all;
}

} // namespace qd::cli
