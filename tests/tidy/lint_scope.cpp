// SPDX-License-Identifier: GPL-3.0-or-later
// A clang-tidy plug-in for tools/lint.py. clang-tidy 19 runs its checks over all of Qt and the
// standard library and then discards those findings, which takes most of its time.
#include <clang-tidy/ClangTidyCheck.h>
#include <clang-tidy/ClangTidyModule.h>
#include <clang-tidy/ClangTidyModuleRegistry.h>

namespace {

using clang::ast_matchers::MatchFinder;

/// Reports nothing. It limits the traversal of all checks to declarations outside system headers.
class SkipSystemHeaders : public clang::tidy::ClangTidyCheck {
public:
    using ClangTidyCheck::ClangTidyCheck;

    void registerMatchers(MatchFinder *finder) override
    {
        finder->addMatcher(clang::ast_matchers::translationUnitDecl(), this);
    }

    void check(const MatchFinder::MatchResult &result) override
    {
        m_context = result.Context;
        std::vector<clang::Decl *> scope;
        // A precompiled header has only system headers, so its declarations need not be loaded.
        for (clang::Decl *declaration : m_context->getTranslationUnitDecl()->noload_decls()) {
            const clang::SourceLocation location = declaration->getLocation();
            if (location.isValid() && !result.SourceManager->isInSystemHeader(location))
                scope.push_back(declaration);
        }
        m_context->setTraversalScope(scope);
    }

    /// The static analyzer runs next, on the whole translation unit.
    void onEndOfTranslationUnit() override
    {
        if (m_context)
            m_context->setTraversalScope({m_context->getTranslationUnitDecl()});
    }

private:
    clang::ASTContext *m_context = nullptr;
};

class Module : public clang::tidy::ClangTidyModule {
public:
    void addCheckFactories(clang::tidy::ClangTidyCheckFactories &factories) override
    {
        factories.registerCheck<SkipSystemHeaders>("quarterdeck-skip-system-headers");
    }
};

const clang::tidy::ClangTidyModuleRegistry::Add<Module> kModule("quarterdeck", "Faster linting");

} // namespace
