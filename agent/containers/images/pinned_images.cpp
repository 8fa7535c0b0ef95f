// SPDX-License-Identifier: GPL-3.0-or-later
// The part of NativeLibrary that finds images by the pins of shared/formats/kube/image_pins.h.
#include "agent/containers/images/native_images.h"

namespace qd::images {
namespace {

/// Of PulledImage::replaces; the oldest are dropped.
constexpr qsizetype kMaxReplacedDigests = 64;

QString nameWithDigest(const Reference &reference, const QString &digest)
{
    return Reference{reference.registry, reference.repository, {}, digest}.shortName();
}

QString repositoryOf(const QString &name)
{
    const Reference reference = parseReference(name).value_or(Reference());
    return reference.registry + u'/' + reference.repository;
}

} // namespace

void NativeLibrary::noteOrigins()
{
    QMap<QString, QString> origins = m_store.record().origins;
    const auto note = [&origins](const auto &image) {
        QString &known = origins[image.digest];
        if (const QString repository = repositoryOf(image.name);
            !known.split(u' ').contains(repository))
            known = (known + u' ' + repository).trimmed();
    };
    std::ranges::for_each(m_catalog.keptImages(), note);
    std::ranges::for_each(m_store.record().pulled, note);
    origins.removeIf([this](QMap<QString, QString>::iterator each) {
        return !m_store.roots().contains(each.key());
    });
    if (std::exchange(m_store.record().origins, origins) != origins)
        m_store.saveRecord().spawn(&m_tasks, [this](const Result<void> &saved) {
            m_isRecordDirty = m_isRecordDirty || !saved;
        });
}

bool NativeLibrary::isVersionOf(const QString &name, const QString &digest)
{
    const QString manifest = parseReference(name).value_or(Reference()).digest;
    const auto isNamed = [&](const PulledImage &image) {
        return image.digest == digest && image.manifest == manifest;
    };
    if (!m_store.roots().contains(digest) ||
        (!manifest.isEmpty() && std::ranges::none_of(m_store.record().pulled, isNamed)))
        return false;
    noteOrigins();
    // It has no origin if it lost its last name under release 0.3. A rollback may need it.
    const QString known = m_store.record().origins.value(digest);
    return known.isEmpty() || known.split(u' ').contains(repositoryOf(name));
}

QString NativeLibrary::pinOf(const QString &name, const QString &digest) const
{
    const auto pulled = findPulled(name);
    const bool isKnown = pulled && pulled->digest == digest && !pulled->manifest.isEmpty();
    if (isKnown)
        return digest + u' ' + pulled->manifest;
    const Reference reference = parseReference(name).value_or(Reference());
    for (const PulledImage &kept : std::as_const(m_store.record().pulled)) { // the tag has moved
        if (kept.digest == digest && kept.name == nameWithDigest(reference, kept.manifest))
            return digest + u' ' + kept.manifest;
    }
    return digest;
}

/// Without a name, it would be deleted with its last container, although a restart or a rollback
/// needs it. With one, it ages like any other.
void NativeLibrary::keepUnderDigest(PulledImage image)
{
    const auto reference = parseReference(image.name);
    if (!reference || namedDigests().contains(image.digest))
        return;
    image.name =
        nameWithDigest(*reference, image.manifest.isEmpty() ? image.digest : image.manifest);
    image.usedSeconds = nowSeconds();
    m_store.record().pulled.append(image);
    m_evictionTimer.start();
}

Task<QString>
NativeLibrary::obtainPinned(QString name, QString pin, PullPolicy policy, RegistryAuths auths)
{
    QD_CO_TRY_ASSIGN(reference, parseReference(name));
    const QString digest = pin.section(u' ', 0, 0);
    if (isVersionOf(name, digest))
        co_return digest;
    if (!reference->digest.isEmpty())
        co_return co_await obtain(name, policy, auths);
    if (const QString manifest = pin.section(u' ', 1); isDigest(manifest))
        co_return co_await obtain(nameWithDigest(*reference, manifest), policy, auths);
    QD_CO_TRY(co_await m_catalog.loaded());
    for (const ImportedImage &image : m_catalog.keptImages()) {
        if (image.name == reference->shortName() && image.digest == digest)
            co_return co_await unpackImported(image);
    }
    const PullPolicy renewal = policy == PullPolicy::Never ? policy : PullPolicy::Always;
    QD_CO_TRY_ASSIGN(current, co_await obtain(name, renewal, auths));
    if (*current != digest)
        co_return fail(
            code::notFound,
            "The image that " + name +
                " was when it was deployed is no longer available. Deploy again to use today's");
    co_return digest;
}

Task<QString> NativeLibrary::pullOnRequest(QString name)
{
    QD_CO_TRY_ASSIGN(reference, parseReference(name));
    QStringList earlier = (usedDigests() - namedDigests()).values(); // their tags have moved
    for (const PulledImage &image : std::as_const(m_store.record().pulled)) {
        const QString key = image.manifest.isEmpty() ? image.digest : image.manifest;
        if (image.name == name || image.name == nameWithDigest(*reference, key))
            earlier << image.digest << image.manifest;
    }
    QD_CO_TRY_ASSIGN(digest, co_await obtain(name, PullPolicy::Always));
    if (!m_catalog.find(name) && reference->digest.isEmpty())
        QD_CO_TRY(co_await noteReplaced(name, earlier));
    co_return digest;
}

Task<> NativeLibrary::noteReplaced(QString name, QStringList digests)
{
    for (PulledImage &image : m_store.record().pulled) {
        if (image.name != name)
            continue;
        QStringList all = digests + image.replaces;
        all.removeDuplicates();
        all.removeIf([&image](const QString &each) {
            return each.isEmpty() || each == image.digest || each == image.manifest;
        });
        image.replaces = all.mid(0, kMaxReplacedDigests);
        image.isRequested = true;
    }
    const auto saved = co_await m_store.saveRecord();
    m_isRecordDirty = m_isRecordDirty || !saved; // as after a pull, the next eviction pass retries
    co_return {};
}

Task<QString> NativeLibrary::replacementOf(QString name, QString pin)
{
    QD_CO_TRY_ASSIGN(reference, parseReference(name));
    const QStringList digests = pin.split(u' ');
    const auto pulled = findPulled(reference->shortName());
    if (!pulled || m_catalog.find(pulled->name) || digests.contains(pulled->digest) ||
        digests.contains(pulled->manifest))
        co_return QString();
    const QString replacement = pinOf(pulled->name, pulled->digest);
    if (pulled->replaces.contains(digests.first()) || pulled->replaces.contains(digests.last()))
        co_return replacement;
    // Of an image that was not here at the pull, only the registry knows: it is older if the tag
    // still means what the user has pulled.
    if (!pulled->isRequested)
        co_return QString();
    const auto current = co_await m_puller.currentManifest(*reference);
    if (!current || *current != pulled->manifest)
        co_return QString();
    QD_CO_TRY(co_await noteReplaced(pulled->name, digests));
    co_return replacement;
}

Task<api::PinReply> NativeLibrary::resolve(api::PinRequest request)
{
    QD_CO_TRY_ASSIGN(reference, parseReference(request.image));
    const QString name = reference->shortName();
    RegistryAuths auths;
    for (const api::RegistryAuth &each : std::as_const(request.auths))
        auths.emplace_back(each.registry, each.auth);
    const PullPolicy policy = request.policy == u"Always"  ? PullPolicy::Always
                              : request.policy == u"Never" ? PullPolicy::Never
                                                           : PullPolicy::Missing;
    if (request.followsPull && !request.isExact && !request.pin.isEmpty()) {
        QD_CO_TRY_ASSIGN(newer, co_await replacementOf(name, request.pin));
        request.pin = newer->isEmpty() ? request.pin : *newer;
    }
    const QString old = request.previous.section(u' ', 0, 0);
    const ImageStore::Pin held = m_store.pin(old);
    api::PinReply reply{request.pin, request.previous == old ? pinOf(name, old) : request.previous};
    PulledImage kept = findPulled(name).value_or(PulledImage());
    QD_CO_TRY(co_await m_catalog.refresh());
    Result<QString> digest = fail(code::notFound, {});
    if (request.isExact ||
        (!request.pin.isEmpty() && policy != PullPolicy::Always && !m_catalog.find(name)))
        digest = co_await obtainPinned(name, request.pin, policy, auths);
    if (!digest && digest.error().code == code::notFound && !request.isExact) {
        digest = co_await obtain(name, policy, auths);
        reply.pin = pinOf(name, digest.value_or(QString()));
    }
    QD_CO_TRY(digest);
    touch(*digest);
    if (isVersionOf(name, old) && !namedDigests().contains(old)) {
        keepUnderDigest(kept.digest == old ? kept : PulledImage{name, old});
        Q_EMIT changed();
        QD_CO_TRY(co_await m_store.saveRecord());
    }
    co_return reply;
}

} // namespace qd::images
