using System.IO.Compression;
using System.Text.RegularExpressions;
using ClusterMonitor.Seed.ControlPlane.Auth;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web;

/// <summary>Serves the web UI from embedded resources.</summary>
internal static partial class WebAssets
{
    private const string ResourcePrefix = "wwwroot/";
    private const string LayoutFileName = "layout.html";
    private const string PagesFolder = "pages/";

    /// <summary>The only page that has its own layout and needs no session. It contains no data.</summary>
    private const string WallPage = "wall";
    private const string BuildIdParameter = "build";

    /// <summary>In a deterministic build, the module version ID is a hash of the assembly, including its embedded resources.</summary>
    public static readonly string BuildId = typeof(WebAssets).Module.ModuleVersionId.ToString("N")[..12];

    /// <summary>
    /// Maps an endpoint for each file. A page consists of <c>pages/NAME.html</c>, <c>js/pages/NAME.js</c> and optionally
    /// <c>css/NAME.css</c>, and is served at <c>/NAME</c>.
    /// </summary>
    public static void Map(WebApplication app)
    {
        // On Windows, MSBuild's RecursiveDir contains backslashes.
        var files = typeof(WebAssets).Assembly.GetManifestResourceNames()
            .Where(name => name.StartsWith(ResourcePrefix, StringComparison.Ordinal))
            .ToDictionary(name => name[ResourcePrefix.Length..].Replace('\\', '/'), StringComparer.Ordinal);
        foreach (var name in files.Keys.Where(name => name != LayoutFileName))
        {
            if (name.StartsWith(PagesFolder, StringComparison.Ordinal))
            {
                var page = Path.GetFileNameWithoutExtension(name);
                var handler = CreateHandler(name, () => RenderPage(files, page));
                var endpoint = app.MapGet(page == "nodes" ? "/" : $"/{page}", handler);
                if (page == WallPage)
                {
                    endpoint.WithMetadata(new AllowAnonymousMetadata());
                }
                else
                {
                    endpoint.RequirePermission(Permission.Read);
                }
            }
            else
            {
                // Scripts, style sheets and icons contain no fleet data, so anonymous access is allowed.
                var handler = CreateHandler(name, () => ReadResource(files[name]));
                app.MapGet($"/{name}", handler).WithMetadata(new AllowAnonymousMetadata());
                app.MapGet($"/assets/{{{BuildIdParameter}}}/{name}", handler).WithMetadata(new AllowAnonymousMetadata());
            }
        }
    }

    /// <param name="files">The resource names, keyed by path.</param>
    private static byte[] RenderPage(Dictionary<string, string> files, string page)
    {
        // Preloading the transitive imports lets the browser fetch them in parallel.
        List<string> scripts = [$"js/pages/{page}.js"];
        for (var i = 0; i < scripts.Count; i++)
        {
            var importer = new Uri("http://localhost/" + scripts[i]);
            scripts.AddRange(ImportRegex().Matches(ReadText(scripts[i]))
                .Select(match => new Uri(importer, match.Groups[1].Value).AbsolutePath[1..]).Except(scripts).ToList());
        }

        var assets = $"assets/{BuildId}/";
        string[] head =
        [
            .. page != "board" && scripts.Contains("js/boards/view.js")
                ? [$"""<link rel="stylesheet" href="{assets}css/board.css">"""]
                : Array.Empty<string>(),
            .. files.ContainsKey($"css/{page}.css")
                ? [$"""<link rel="stylesheet" href="{assets}css/{page}.css">"""]
                : Array.Empty<string>(),
            $"""<script type="module" src="{assets}{scripts[0]}"></script>""",
            .. scripts.Skip(1).Select(script => $"""<link rel="modulepreload" href="{assets}{script}">"""),
        ];
        return Encoding.UTF8.GetBytes(ReadText(page == WallPage ? $"{PagesFolder}{page}.html" : LayoutFileName)
            .Replace("{version}", ProgramContext.Version, StringComparison.Ordinal)
            .Replace("{assets}", assets, StringComparison.Ordinal)
            .Replace("{head}", string.Join("\n  ", head), StringComparison.Ordinal)
            .Replace("{main}", ReadText($"{PagesFolder}{page}.html"), StringComparison.Ordinal));

        string ReadText(string path) => Encoding.UTF8.GetString(ReadResource(files[path]));
    }

    [GeneratedRegex(@"\bfrom '(\.[^']+)';")]
    private static partial Regex ImportRegex();

    private static byte[] ReadResource(string name)
    {
        using var stream = typeof(WebAssets).Assembly.GetManifestResourceStream(name)
            ?? throw new InvalidOperationException($"embedded resource {name} not found");
        var bytes = new byte[stream.Length];
        stream.ReadExactly(bytes);
        return bytes;
    }

    private static string GetContentType(string name) => Path.GetExtension(name) switch
    {
        ".js" => "text/javascript",
        ".css" => "text/css",
        ".svg" => "image/svg+xml",
        _ => "text/html; charset=utf-8",
    };

    /// <summary>
    /// Only URLs with this build's ID are cached without revalidation. During a rolling upgrade, a load balancer can send this seed a
    /// request with another ID, and that response must not be cached as part of the other build.
    /// </summary>
    private static RequestDelegate CreateHandler(string fileName, Func<byte[]> read)
    {
        var content = new Lazy<CompressedResponse>(() => new(GetContentType(fileName), read(), CompressionLevel.Optimal));
        return context => content.Value.SendIfModifiedAsync(
            context, context.Request.RouteValues[BuildIdParameter] as string == BuildId ? "max-age=31536000, immutable" : "no-cache");
    }
}

/// <summary>Marks an endpoint that does not require authentication.</summary>
internal sealed record AllowAnonymousMetadata : IAllowAnonymous
{
    /// <summary>Gets a value indicating whether the endpoint accepts requests without TLS from any client.</summary>
    public bool AllowInsecure { get; init; }
}
