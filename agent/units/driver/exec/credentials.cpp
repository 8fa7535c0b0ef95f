// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/exec/credentials.h"

#include "agent/units/driver/folders.h"
#include "shared/os/remove_tree.h"

#include <QDir>
#include <QFile>
#include <QFileInfo>
#include <QMap>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::units {

namespace {

constexpr qint64 kMostBytes = 1024 * 1024; ///< of all of a unit, as in systemd

/// Where the machine keeps credentials for its services, by name.
QString ofMachine(const QString &name)
{
    for (const char *place :
         {"/etc/credstore/", "/run/credstore/", "/usr/local/lib/credstore/",
          "/usr/lib/credstore/"}) {
        const QString path = QLatin1String(place) + name;
        if (QFileInfo::exists(path))
            return path;
    }
    return {};
}

std::optional<QByteArray> read(const QString &path)
{
    QFile file(path);
    return file.open(QIODevice::ReadOnly) ? std::optional(file.read(kMostBytes + 1)) : std::nullopt;
}

/// A credential by its name; of a folder all that is in it. False: one that must be there is not.
bool load(QMap<QString, QByteArray> &out, const Credential &credential)
{
    const bool isNamed = credential.path.startsWith(u'/');
    const QString path = isNamed ? credential.path : ofMachine(credential.path);
    const QFileInfo info(path);
    if (path.isEmpty() || !info.exists())
        return !isNamed;
    if (!info.isDir()) {
        const auto data = read(path);
        if (data)
            out.insert(credential.name, *data);
        return data.has_value();
    }
    const QDir dir(path);
    for (const QString &name : dir.entryList(QDir::Files)) {
        if (const auto data = read(dir.filePath(name)))
            out.insert(credential.name + u'_' + name, *data);
    }
    return true;
}

bool write(const QString &path, const QByteArray &data, uid_t uid, gid_t gid)
{
    QFile file(path);
    const bool isOpen =
        file.open(QIODevice::WriteOnly | QIODevice::NewOnly, QFileDevice::ReadOwner);
    return isOpen && file.write(data) == data.size() && file.flush() &&
           fchown(file.handle(), uid, gid) == 0;
}

} // namespace

bool writeCredentials(
    const QString &folder, const QList<Credential> &credentials, uid_t uid, gid_t gid)
{
    QMap<QString, QByteArray> all;
    for (const Credential &one : credentials) {
        if (one.path.isEmpty())
            all.insert(one.name, one.data);
    }
    const QMap<QString, QByteArray> defaults = all;
    for (const Credential &one : credentials) {
        if (!one.path.isEmpty() && !load(all, one) && !defaults.contains(one.name))
            return false;
    }
    qint64 size = 0;
    for (const QByteArray &data : std::as_const(all))
        size += data.size();
    if (size > kMostBytes || !removeTree(folder) || !makeFoldersAbove(folder, 0755))
        return false;
    const QByteArray name = QFile::encodeName(folder);
    if (mkdir(name.constData(), 0700) != 0)
        return false;
    for (auto it = all.cbegin(); it != all.cend(); ++it) {
        if (!write(folder + u'/' + it.key(), *it, uid, gid))
            return false;
    }
    return chown(name.constData(), uid, gid) == 0 && chmod(name.constData(), 0500) == 0;
}

} // namespace qd::units
