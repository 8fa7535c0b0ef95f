// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/app_armor.h"

#include "agent/containers/native/blocking.h"
#include "shared/os/files.h"

#include <QFile>
#include <atomic>
#include <linux/capability.h>
#include <sys/prctl.h>

namespace qd::nativeruntime {
namespace {

constexpr const char *kAppArmorParser = "/sbin/apparmor_parser";
constexpr const char *kLoadedProfiles = "/sys/kernel/security/apparmor/profiles";

/// Denies writes to the paths that begin with `prefix`, unless they continue with `exception`.
/// No rule can override a denial, so each one matches a place where a path departs from it.
QString denyWritesExcept(QString prefix, const QString &exception)
{
    QString rules;
    for (const QChar next : exception) {
        rules += "  deny " + prefix + "[^" + next + "]** w,\n";
        prefix += next;
    }
    return rules;
}

bool isProfileLoaded(const QString &name)
{
    return readOrEmpty(kLoadedProfiles).prepend('\n').contains(("\n" + name + " (").toUtf8());
}

/// Whether the kernel has AppArmor, and this node has the means and the right to load a profile.
bool hasAppArmor()
{
    return openFile(kLoadedProfiles).isValid() && access(kAppArmorParser, X_OK) == 0 &&
           access("/sys/kernel/security/apparmor/.replace", W_OK) == 0 &&
           prctl(PR_CAPBSET_READ, CAP_MAC_ADMIN) == 1;
}

} // namespace

/// Denies what docker-default denies. The socket families are repeated here, because seccomp cannot
/// read the arguments of a 32-bit program's socketcall.
QString defaultProfileText()
{
    // Without a declared ABI, a mainline kernel does not get the network rules.
    const QString abi = QFile::exists("/etc/apparmor.d/abi/3.0") ? "abi <abi/3.0>,\n" : "";
    const QString writes =
        denyWritesExcept("/proc/s", "ys/kernel/shm") + denyWritesExcept("/sys/", "fs/cgroup");
    // The kernel may stack other profiles on ours: "unconfined" under Ubuntu's
    // apparmor_restrict_unprivileged_unconfined, or a program's own. The label then has all their
    // names, sorted and joined by "//&". Such a process is still confined by this profile.
    const QString peers = QStringLiteral("\"{,**//&}%1{,//&**}\"").arg(kDefaultAppArmor);
    const QString profile = R"(profile %1 flags=(attach_disconnected,mediate_deleted) {
  capability, file, network, unix, umount,
  signal peer=%3, signal (receive), signal (send) set=(exists),
  ptrace peer=%3, ptrace (readby, tracedby),
  deny mount, deny network alg, deny network vsock,
  deny /proc/{kcore,sysrq-trigger} rwklx,
  deny /sys/{devices/virtual/powercap,firmware,kernel/security}/** rwklx,
  deny /proc/[^0-9s]** w,
%2}
)";
    return abi + profile.arg(kDefaultAppArmor, writes, peers);
}

bool lacksNamedProfile(const Launch &launch)
{
    const QString &name = launch.appArmorProfile;
    return !name.isEmpty() && name != kDefaultAppArmor && name != kNoAppArmor && !hasAppArmor();
}

Result<QString> prepareAppArmor(const Launch &launch)
{
    QString name = launch.appArmorProfile;
    if (name.isEmpty())
        name = launch.privileged ? kNoAppArmor : kDefaultAppArmor;
    if (name == kNoAppArmor || !hasAppArmor())
        return QString();
    // Each agent replaces the profile once, because an earlier release may have loaded it.
    static std::atomic_bool isCurrent = false;
    if (name == kDefaultAppArmor && !(isCurrent && isProfileLoaded(name))) {
        const QStringList command{kAppArmorParser, "--replace", "--skip-cache"};
        if (const auto loaded = runProgram({command, defaultProfileText().toUtf8()}); !loaded)
            return fail(loaded.error().during("Cannot load the AppArmor profile"));
        isCurrent = true;
    }
    if (!isProfileLoaded(name))
        return fail(code::notFound, "The AppArmor profile " + name + " is not loaded on this node");
    return name;
}

} // namespace qd::nativeruntime
