// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/workflows/tokens.h"

#include "agent/host/trash/engine/items.h"
#include "shared/os/files.h"
#include "shared/os/text_file.h"
#include "tests/simulation/operations/workflows/drbd_model.h"

namespace qd::opsim {
namespace {

QSet<int> tokensIn(const QStringList &directories)
{
    QSet<int> tokens;
    for (const QString &directory : directories) {
        for (const QByteArray &row : rowsIn(directory).split('>'))
            tokens.insert(row.mid(1).toInt());
    }
    return tokens;
}

QStringList redundantIds()
{
    QStringList ids;
    for (const Machine &machine : world().machines) {
        if (const auto list = world().log.truth.getLocal({trash::redundancyKey(machine.id)}))
            ids += trash::kRedundantFormat.decode<trash::RedundantItems>(list->node.value)->ids;
    }
    return ids;
}

} // namespace

void Tokens::write(const Container &container)
{
    for (const Mount &mount : container.mounts) {
        const bool isImage = kube::kinds::isImageId(mount.copy.id);
        if (isImage && !acceptsWrites(mount.source))
            continue;
        if (mount.path().isEmpty())
            violated("a mounted copy was removed: " + mount.source);
        const QString path = mount.path() + "/rows";
        if (!appendToFile(path, '<' + QByteArray::number(++m_last) + '>') ||
            (isImage && !flushWrites(path)))
            violated("cannot write " + path);
        m_claims.insert(m_last, mount.claim);
    }
}

void Tokens::erase(const QString &directory)
{
    for (const int token : tokensIn({directory}))
        m_claims.remove(token);
}

int Tokens::firstMissingFrom(const QStringList &directories) const
{
    const QSet<int> found = tokensIn(directories);
    for (const int token : m_claims.keys()) {
        if (!found.contains(token))
            return token;
    }
    return 0;
}

int Tokens::firstUnlisted() const
{
    const QStringList redundant = redundantIds();
    QStringList directories;
    for (const ListedCopy &copy : listedCopies()) {
        if (!redundant.contains(copy.name))
            directories += copy.directory;
    }
    return firstMissingFrom(directories);
}

QList<int> Tokens::displaced() const
{
    QStringList directories;
    for (const ListedCopy &copy : listedCopies()) {
        if (copy.place == ListedCopy::Current)
            directories += copy.directory;
    }
    QList<int> tokens = m_claims.keys();
    tokens.removeIf(
        [current = tokensIn(directories)](int token) { return current.contains(token); });
    return tokens;
}

std::optional<ListedCopy> Tokens::find(int token)
{
    const QList<ListedCopy> copies = listedCopies();
    for (const auto place : {ListedCopy::Current, ListedCopy::Trash, ListedCopy::Fenced}) {
        for (const ListedCopy &copy : copies) {
            if (copy.place == place && tokensIn({copy.directory}).contains(token))
                return copy;
        }
    }
    return std::nullopt;
}

} // namespace qd::opsim
