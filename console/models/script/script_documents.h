// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/single_shot_timer.h"

#include "script_library.h"

#include <QLockFile>
#include <optional>
#include <vector>

namespace qd::models {

/// The scripts that are open in the editor; there is always one. Each modified script is mirrored
/// in a draft file, which stays locked so that no other session or console restores it too.
class ScriptDocuments : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by ScriptConsole")
    Q_PROPERTY(QVariantList tabs READ tabs NOTIFY changed)
    Q_PROPERTY(int current READ current WRITE setCurrent NOTIFY changed)
    Q_PROPERTY(QString name READ name NOTIFY changed)
    Q_PROPERTY(QString path READ path NOTIFY changed)
    Q_PROPERTY(QString key READ key NOTIFY changed)
    Q_PROPERTY(bool modified READ isModified NOTIFY changed)
public:
    enum SaveResult { Saved, NeedsPath, ChangedOnDisk, Exists, Failed };
    Q_ENUM(SaveResult)

    explicit ScriptDocuments(QObject *parent = nullptr);
    ~ScriptDocuments() override;

    /// {name, path, modified} each.
    QVariantList tabs() const;
    /// Drafts are saved for this profile, and only its drafts are restored.
    void setProfile(const QString &profile) { m_profile = profile; }
    int current() const { return m_current; }
    void setCurrent(int index);
    QString name() const { return document().name; }
    /// Empty for a new script and for an example.
    QString path() const { return document().path; }
    /// The key in the library, or empty.
    QString key() const;
    bool isModified() const { return document().isModified(); }
    QString text() const { return document().file.text; }
    void setText(const QString &text);

    Q_INVOKABLE void create();
    Q_INVOKABLE bool open(const QUrl &url);
    /// Takes a key of the library or an absolute path.
    Q_INVOKABLE bool openKey(const QString &key);
    /// Like openKey(), but prefers an open script with that name, as errors report it.
    Q_INVOKABLE bool openNamed(const QString &name);
    /// Discards the unsaved text.
    Q_INVOKABLE void close(int index);
    /// Loads the current script from its file, and discards the unsaved text.
    Q_INVOKABLE void reload();
    /// Reloads the current script if it is unmodified and its file has changed.
    Q_INVOKABLE void followDisk();
    Q_INVOKABLE SaveResult save(bool overwrite = false);
    Q_INVOKABLE SaveResult saveAs(const QUrl &url, bool overwrite = false);
    /// Opens the drafts that no session holds.
    Q_INVOKABLE void restoreDrafts();

Q_SIGNALS:
    void changed();
    void textChanged();
    void saved(const QString &name);
    void failed(const QString &what, const QString &why);

private:
    struct Document {
        QString name;
        QString path;
        ScriptFile file;
        std::optional<QString> savedText; ///< unknown for a restored draft
        QString draftPath;
        std::shared_ptr<QLockFile> draftLock;
        bool isDraftOutdated = false;

        bool isModified() const { return savedText != file.text; }
    };

    const Document &document() const { return m_documents[size_t(m_current)]; }
    Document &document() { return m_documents[size_t(m_current)]; }
    void add(Document added);
    void show(int index);
    SaveResult write(const QString &path);
    void writeDrafts();
    Result<void> writeDraft(Document &document) const;
    static void removeDraft(Document &document);

    std::vector<Document> m_documents;
    QString m_profile;
    int m_current = 0;
    SingleShotTimer m_draftTimer{[this] { writeDrafts(); }};
    bool m_draftFailed = false;
};

} // namespace qd::models
