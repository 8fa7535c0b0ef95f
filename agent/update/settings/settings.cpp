// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/settings/settings.h"

#include "agent/update/settings/resolve.h"
#include "shared/base/log.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QDir>
#include <QFile>
#include <QFileSystemWatcher>

namespace qd::update {
namespace {

/// Where a link to /dev/null masks a unit, for systemd and for the bundled unit engine.
QStringList maskDirectories(const QString &runDirectory)
{
    return {
        "/etc/systemd/system", "/run/systemd/system", "/etc/quarterdeck/units",
        runDirectory + "/units"};
}

/// What update-engine.service or locksmithd.service has handed over. README.md has the protocol.
struct UnitHandover {
    QString name;
    QByteArray content;
    bool isMasked = false;

    bool operator==(const UnitHandover &) const = default;
    bool isStopped() const { return isMasked || content.startsWith("stopped\n"); }
};

QList<UnitHandover> readHandovers(const QString &runDirectory)
{
    QList<UnitHandover> units{{"update-engine.service"}, {"locksmithd.service"}};
    for (UnitHandover &unit : units) {
        unit.content = readFileBytes(runDirectory + u'/' + unit.name + ".env", kMaxConfigFileBytes)
                           .value_or(QByteArray());
        for (const QString &directory : maskDirectories(runDirectory))
            unit.isMasked |= QFile::symLinkTarget(directory + u'/' + unit.name) == u"/dev/null";
    }
    return units;
}

QList<ConfValues> environmentLayers(const QList<UnitHandover> &units)
{
    QList<ConfValues> layers;
    for (const UnitHandover &unit : units) {
        ConfValues &layer = layers.emplace_back();
        for (const QString &entry : QString::fromUtf8(QByteArrayView(unit.content)).split(QChar(0)))
            layer.insert(entry.section(u'=', 0, 0), {entry.section(u'=', 1), unit.name});
    }
    return layers;
}

Result<QByteArray> readOptionalConf(const QString &path)
{
    const QFileInfo file(path);
    if (file.exists() && !file.isFile()) // a pipe would block the agent
        return fail(code::badInput, path + " is not a regular file");
    return file.exists() ? readFileBytes(path, kMaxUpdateConfBytes) : QByteArray();
}

QStringList defaultConfPaths(const BootRecord &boot)
{
    return {boot.defaultsDirectory + "/update.conf", boot.defaultsDirectory + "/release"};
}

/// Skips a file that cannot be used, and stores the first reason in `error`.
QList<ConfValues> fileLayers(const QStringList &paths, QString &error)
{
    QList<ConfValues> layers;
    for (const QString &path : paths) {
        const auto values = readOptionalConf(path).and_then(
            [&path](const QByteArray &bytes) { return parseConf(bytes, path); });
        if (values)
            layers.append(*values);
        else if (error.isEmpty())
            error = values.error().text();
    }
    return layers;
}

Settings settingsWith(const BootRecord &boot, const QList<UnitHandover> &units)
{
    QString error;
    const QStringList paths =
        QStringList{boot.configDirectory + "/update.conf"} + defaultConfPaths(boot);
    Settings settings =
        resolveSettings(environmentLayers(units) + fileLayers(paths, error), boot.hasSlots());
    if (!error.isEmpty())
        settings.engineError = settings.rebootError = error;
    settings.isEngineStopped = units.first().isStopped();
    settings.isLocksmithStopped = units.last().isStopped();
    return settings;
}

class FileSettings final : public SettingsSource {
public:
    FileSettings(BootRecord boot, QString runDirectory)
        : m_boot(std::move(boot))
        , m_runDirectory(std::move(runDirectory))
    {
        for (const QString &path : maskDirectories(m_runDirectory) + QStringList(m_runDirectory)) {
            if (QFileInfo::exists(path))
                m_watcher.addPath(path);
        }
        connect(&m_watcher, &QFileSystemWatcher::directoryChanged, this, [this] {
            if (readHandovers(m_runDirectory) != m_units)
                reload();
        });
        reload();
    }

    const Settings &current() const override { return m_settings; }

    Result<void> configure(const api::UpdateConfiguration &change) override
    {
        const QString path = m_boot.configDirectory + "/update.conf";
        QString ignored; // reload() reports it
        const auto merged = readOptionalConf(path).and_then([&](const QByteArray &conf) {
            return applyConfiguration(
                change, conf, environmentLayers(readHandovers(m_runDirectory)),
                fileLayers(defaultConfPaths(m_boot), ignored));
        });
        QD_TRY(merged);
        QDir().mkpath(m_boot.configDirectory);
        QD_TRY(replaceFile(path, *merged));
        if (change.strategy && change.strategy != strategyName(Strategy::Off))
            liftRuntimeMask();
        reload();
        return {};
    }

private:
    /// coreos-cloudinit stops and masks locksmithd.service for the strategy "off".
    void liftRuntimeMask() const
    {
        const QString name = m_units.last().name;
        for (const QString &directory :
             {QStringLiteral("/run/systemd/system"), m_runDirectory + "/units"}) {
            const QString link = directory + u'/' + name;
            if (m_settings.strategy == Strategy::Off &&
                QFile::symLinkTarget(link) == u"/dev/null" && QFile::remove(link))
                QFile::remove(m_runDirectory + u'/' + name + ".env");
        }
    }

    void reload()
    {
        m_units = readHandovers(m_runDirectory);
        const Settings settings = settingsWith(m_boot, m_units);
        if (std::exchange(m_settings, settings) == settings)
            return;
        for (const QString &error : QSet{settings.engineError, settings.rebootError}) {
            if (!error.isEmpty())
                qCWarning(lcNode).noquote() << "Invalid update settings:" << error;
        }
        Q_EMIT changed();
    }

    BootRecord m_boot;
    QString m_runDirectory;
    QFileSystemWatcher m_watcher;
    QList<UnitHandover> m_units;
    Settings m_settings;
};

} // namespace

Settings loadSettings(const BootRecord &boot, const QString &runDirectory)
{
    return settingsWith(boot, readHandovers(runDirectory));
}

std::unique_ptr<SettingsSource> startSettings(const BootRecord &boot, const QString &runDirectory)
{
    return std::make_unique<FileSettings>(boot, runDirectory);
}

std::unique_ptr<SettingsSource>
startSettings(const control::FeatureContext &context, const BootRecord &boot)
{
    return startSettings(boot, QDir::cleanPath(context.workloads.runDirectory));
}

} // namespace qd::update
