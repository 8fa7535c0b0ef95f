// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/base/single_shot_timer.h"

#include <QFileSystemWatcher>
#include <QUrl>
#include <QVariantList>
#include <qqmlregistration.h>

namespace qd::models {

/// A script file as the editor holds it: UTF-8 text with LF line ends.
struct ScriptFile {
    static constexpr qsizetype kMaxBytes = 1 << 20;
    static Result<ScriptFile> read(const QString &path);

    QString text;
    QString checksum; ///< of the bytes on disk
    bool hasBom = false;
    bool hasCrlf = false;
};

/// The user's scripts and the built-in examples. A key is "NAME.js" or "examples/NAME.js".
class ScriptLibrary : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by ScriptConsole")
    Q_PROPERTY(QVariantList entries READ entries NOTIFY changed)
    Q_PROPERTY(int omitted READ omitted NOTIFY changed)
public:
    static constexpr qsizetype kMaxScripts = 500;

    explicit ScriptLibrary(QObject *parent);

    /// Empty if the key is invalid, or the user has no library.
    static QString pathOf(const QString &key);
    /// Empty for an example, which is not on disk.
    static QString importDirectoryOf(const QString &key);
    /// {key, name, example, extension, summary, usage} each. Empty before the first refresh().
    QVariantList entries() const { return m_entries; }
    /// The number of the user's scripts beyond kMaxScripts.
    int omitted() const { return m_omitted; }
    Q_INVOKABLE void refresh();
    /// Creates the user's library if necessary. Empty if the console saves nothing.
    Q_INVOKABLE QUrl makeDirectory();
    /// The text of quarterdeck.d.ts.
    Q_INVOKABLE QString typings() const;

Q_SIGNALS:
    void changed();
    /// Files may have changed, even if the entries have not.
    void refreshed();

private:
    QVariantList m_entries;
    int m_omitted = 0;
    std::unique_ptr<QFileSystemWatcher> m_watcher;
    SingleShotTimer m_settle;
};

} // namespace qd::models
