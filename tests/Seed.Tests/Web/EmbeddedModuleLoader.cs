using ClusterMonitor.Seed.Web;
using Jint;
using Jint.Runtime.Modules;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Resolves imports to the embedded modules of the web UI, relative to wwwroot.</summary>
internal sealed class EmbeddedModuleLoader : ModuleLoader
{
    private const string TestModuleName = "/test.js";

    /// <summary>Runs a module and returns its <c>result</c> export, which can be a promise.</summary>
    /// <param name="browserStubs">A script that defines the browser APIs that the module uses.</param>
    /// <param name="moduleStubs">The sources that replace modules, by their path.</param>
    public static string Evaluate(string module, string browserStubs = "", IReadOnlyDictionary<string, string>? moduleStubs = null)
    {
        using var engine = new Engine(options => options.EnableModules(new EmbeddedModuleLoader()));
        engine.Execute("var sessionStorage = { getItem() {} };" + browserStubs);
        foreach (var (path, source) in moduleStubs ?? ImmutableDictionary<string, string>.Empty)
        {
            engine.Modules.Add(path, source);
        }

        engine.Modules.Add(TestModuleName, module);
        return engine.Modules.Import(TestModuleName).Get("result").UnwrapIfPromise().ToString();
    }

    public override ResolvedSpecifier Resolve(string? referencingModuleLocation, ModuleRequest moduleRequest)
    {
        var importer = new Uri("http://localhost" + (referencingModuleLocation ?? "/"));
        return new ResolvedSpecifier(moduleRequest, new Uri(importer, moduleRequest.Specifier).AbsolutePath, null, SpecifierType.Bare);
    }

    protected override string LoadModuleContents(Engine engine, ResolvedSpecifier resolved)
    {
        var assembly = typeof(WebAssets).Assembly;
        var name = assembly.GetManifestResourceNames().Single(n => n.Replace('\\', '/') == "wwwroot" + resolved.Key);
        using var reader = new StreamReader(assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd();
    }
}
