// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/compose/compose.h"

namespace qd::test {

/// Contents by path, relative to the directory /shop.
using ComposeTree = QMap<QString, QByteArray>;

/// Converts files that exist only in memory.
inline Result<compose::Project> convertTree(const ComposeTree &tree, compose::Options options = {})
{
    const auto list = [&tree](const QString &directory) {
        QStringList names;
        for (const QString &name : tree.keys()) {
            if (const QString path = "/shop/" + name; path.startsWith(directory + u'/'))
                names += path.mid(directory.size() + 1).section(u'/', 0, 0);
        }
        names.removeDuplicates();
        return names;
    };
    const auto read = [&tree](const QString &path, qsizetype maxBytes) -> Result<QByteArray> {
        const auto file = tree.find(path.section(u'/', 2));
        if (!path.startsWith(u"/shop/") || file == tree.end() || file->size() > maxBytes)
            return fail(code::io, "Cannot read " + path);
        return *file;
    };
    const auto info = [&](const QString &path) {
        return compose::FileInfo{read(path, 1 << 30).has_value(), !list(path).isEmpty()};
    };
    options.directory.prepend("/shop");
    return compose::convert(options, {info, list, read});
}

} // namespace qd::test
