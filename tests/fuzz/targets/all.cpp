// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/fuzz/target.h"

namespace qd::fuzz {

std::vector<Target> targets()
{
    return {
        releaseHeaderTarget(),
        replInputTarget(),
        updateConfTarget(),
        omahaTarget(),
        updateRecordTarget(),
        walTarget(),
        captureTarget(),
        walSnapshotTarget(),
        peerFrameTarget(),
        snapshotShipTarget(),
        raftMessageTarget(),
        httpRequestTarget(),
        formTarget(),
        etcdV3Target(),
        storeCommandTarget(),
        keyspaceTarget(),
        kvKeyspaceTarget(),
        rpcFrameTarget(),
        unitFileTarget(),
        cloudConfigTarget(),
        logMessageTarget(),
        notificationTarget(),
        busCallTarget(),
        commandLineTarget(),
        userTextTarget(),
        logSegmentTarget(),
        sshFilesTarget(),
        containerRequestTarget(),
        nativeContainerTarget(),
        nodeToolsTarget(),
        imageNameTarget(),
        imageDocumentTarget(),
        overlayValuesTarget(),
        networkPolicyTarget(),
        dockerApiTarget(),
        kubeRequestTarget(),
        kubeValuesTarget(),
        podStreamTarget(),
        podSpecTarget(),
        kubeProtobufTarget(),
        kubePatchTarget(),
        kubeYamlTarget(),
        kubeconfigTarget(),
        clusterDnsTarget(),
        rebootTicketTarget(),
        externalLogTarget(),
        tableRowsTarget()};
}

} // namespace qd::fuzz
