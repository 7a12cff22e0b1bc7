using System.IO.Compression;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web;

/// <summary>The files of the pages, out of the program itself.</summary>
internal static partial class PageFiles
{
    private const string Prefix = "page/";

    private const string Frame = "frame.html";

    /// <summary>Gives each file its address: a page <c>top.html</c> is at <c>/top</c>, that of the fleet at <c>/</c>.</summary>
    public static void Map(WebApplication app)
    {
        var names = typeof(PageFiles).Assembly.GetManifestResourceNames()
            .Where(n => n.StartsWith(Prefix, StringComparison.Ordinal))
            .Select(n => n[Prefix.Length..]);
        var frame = Encoding.UTF8.GetString(Read(Frame));
        foreach (var name in names.Where(n => n != Frame))
        {
            var type = TypeOf(name);
            var bytes = Read(name);
            if (Path.GetFileNameWithoutExtension(name) is var page && name.EndsWith(".html", StringComparison.Ordinal))
            {
                Map(app, page == "fleet" ? "/" : "/" + page, type, Fill(frame, page, Encoding.UTF8.GetString(bytes)));
            }
            else
            {
                // Scripts, style sheet and icon contain nothing about the fleet, so everybody may have them.
                Map(app, "/" + name, type, bytes).WithMetadata(new AllowAnonymousMetadata());
            }
        }
    }

    /// <summary>A page's file holds its <c>main</c>, and behind that the keys that its last line names.</summary>
    private static byte[] Fill(string frame, string page, string parts)
    {
        var keys = parts.IndexOf("</main>", StringComparison.Ordinal) + "</main>".Length;
        var address = page == "fleet" ? "./" : page;
        var chosen = " aria-current=\"page\"";
        return Encoding.UTF8.GetBytes(frame
            .Replace("{version}", ProgramContext.Version, StringComparison.Ordinal)
            .Replace("{page}", page, StringComparison.Ordinal)
            .Replace(
                "{scripts}",
                string.Join("\n  ", ScriptsOf(page + ".js").Select(s => $"<link rel=\"modulepreload\" href=\"{s}\">")),
                StringComparison.Ordinal)
            .Replace("{main}", parts[..keys], StringComparison.Ordinal)
            .Replace("{keys}", parts[keys..].Trim('\n'), StringComparison.Ordinal)
            .Replace($"      <a href=\"{address}\"", $"      <a href=\"{address}\"{chosen}", StringComparison.Ordinal));
    }

    /// <summary>A script's imports, and theirs. The page lists them all, so that the browser requests them at once.</summary>
    private static List<string> ScriptsOf(string script)
    {
        List<string> scripts = [script];
        for (var i = 0; i < scripts.Count; i++)
        {
            scripts.AddRange(Import().Matches(Encoding.UTF8.GetString(Read(scripts[i]))).Select(m => m.Groups[1].Value).Except(scripts));
        }

        return scripts[1..];
    }

    [GeneratedRegex(@"from '\./([^']+)'")]
    private static partial Regex Import();

    private static byte[] Read(string name)
    {
        using var file = typeof(PageFiles).Assembly.GetManifestResourceStream(Prefix + name)
            ?? throw new InvalidOperationException($"there is no page {name}");
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }

    private static string TypeOf(string name) => Path.GetExtension(name) switch
    {
        ".js" => "text/javascript",
        ".css" => "text/css",
        ".svg" => "image/svg+xml",
        _ => "text/html; charset=utf-8",
    };

    /// <summary>Asked for each time, sent only when it changed: after an update no browser mixes old and new files.</summary>
    private static IEndpointConventionBuilder Map(WebApplication app, string path, string type, byte[] bytes)
    {
        var content = new CompressedResponse(type, bytes, CompressionLevel.Optimal);
        return app.MapGet(path, http => content.SendChangedAsync(http, "no-cache"));
    }
}

/// <summary>Marks what needs no sign-in.</summary>
internal sealed record AllowAnonymousMetadata
{
    /// <summary>Whether it is answered without encryption too, whoever asks.</summary>
    public bool Unencrypted { get; init; }
}
