// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/context.h"
#include "agent/kube/kinds/volume_place.h"
#include "agent/operations/volumes/engine/target_choice.h"

namespace qd::fleet {
class Service;
}

/// How a volume gets its data on another node:
///
///  1. Choose an ID with newCopyId(). Never use one for a second attempt.
///  2. On the target: prepareStaging(), fill that directory, then installCopy(). The directory
///     itself becomes the volume's root, so give it the root's owner and mode.
///  3. On a voter: a Replacement, or for a volume that has no data, reassign().
///
/// Nothing changes for the volume until step 3, and no step overwrites or deletes an older copy.
namespace qd::volumes {

/// A managed volume, by its name or by its claim's "NAMESPACE/NAME".
Result<kube::ObjectPtr> findVolume(const kube::State &state, const QString &name);

/// The volume's current directory on kinds::managingNodeOf(). It changes with each new copy.
QString directoryOf(const QString &stateDirectory, const kube::Object &volume);

QString newCopyId();

/// For a TargetChoice, on any voter.
void addFleetUnits(fleet::Service &fleet, kube::scheduling::Ledger &ledger);

/// The paths of one copy on this node.
struct CopyPaths {
    QString staging; ///< what is left here is deleted when the agent starts
    QString installed;
    QString fenced;
    QString data;       ///< its files; `installed`, unless that has an image
    QString mountPoint; ///< of an image, which then contains `staging` and `data`

    /// Refuses a name that is not a volume's.
    static Result<CopyPaths>
    of(const QString &stateDirectory, const QString &volume, const QString &copyId);
    static QString stagingIn(const QString &mountPoint) { return mountPoint + "/staging"; }
};

/// Creates the staging directory unless it exists. Blocks.
Result<void> prepareStaging(const CopyPaths &paths);
/// Syncs the staged files to disk. Blocks.
Result<void> syncStaging(const CopyPaths &paths);
/// Syncs them, and renames their directory atomically. Blocks.
Result<void> installCopy(const CopyPaths &paths);

using PlaceEdit = std::function<Result<void>(kube::kinds::VolumePlace &)>;
/// The write that applies `edit` to a volume.
kube::Mutation placeMutation(PlaceEdit edit);

/// Makes an installed copy the current one. It ends any move, and the previous copy is fenced as
/// soon as its node is reachable. The target may be the same node, or a new one with its name.
/// Fails with code::conflict if the volume has got a third copy since `volume` was read.
///
/// Then it deletes the pods that may use the previous copy, regardless of disruption budgets: at
/// once if their node is lost or gone, otherwise gracefully. Their controllers replace them on the
/// target. The switch records that this is due, so it also happens after an error or a crash.
Task<> reassign(kube::Context context, kube::ObjectPtr volume, kube::kinds::VolumeCopy target);

/// Call it before a volume gets data with another history, which may lack the latest upload of a
/// Compose project. The next `compose up` then compares the files.
Task<> forgetUpload(kube::Context context, QString volumeName);

/// Deletes a pod regardless of disruption budgets: at once if its node is lost, else gracefully.
Task<> stopPod(kube::Context context, kube::ObjectPtr pod);
/// Records in `json`, the next version of `volume`, which pods must not outlast its switch.
void markStalePods(
    const kube::State &state, const kube::Object &volume, const kube::kinds::VolumeCopy &target,
    QJsonObject &json);
/// Whether pods may still use the copy that reassign() has replaced.
bool hasStalePods(const kube::Object &volume);
/// The last part of reassign(), which the leader repeats.
Task<> deleteStalePods(kube::Context context, kube::Key key);

} // namespace qd::volumes
