using Hocon;

namespace ClusterMonitor.Client.Dtos;

/// <param name="Variables">The selected values, as <c>NAME=VALUE</c> terms.</param>
/// <param name="Scope">The scope of the link's creator, or null if there is no limit.</param>
/// <param name="Problem">The reason why the link shows nothing.</param>
internal sealed record WallLinkDto(
    string Name, string Board, string Range, IReadOnlyList<string> Variables, ScopeDto? Scope, string Author, string? Problem)
{
    public const string Kind = "walls";

    public static WallLinkDto From(ConfigItem item)
    {
        var body = new ConfigBlock(HoconReader.Read(item.Body, item.Name), item.Name);
        var (nodes, checks) = (body.GetStrings("nodes"), body.GetStrings("checks"));
        return new(
            item.Name,
            body.GetOptionalString("board") ?? "",
            body.GetOptionalString("range") ?? "",
            body.GetStrings("variables"),
            nodes.IsEmpty && checks.IsEmpty ? null : new ScopeDto(nodes, checks),
            item.Author,
            Json.NullIfEmpty(item.Problem));
    }

    /// <summary>Returns what the creator of a link must know about its URL.</summary>
    public static string DescribeUrl(string url) =>
        "Anyone with this link can see the board until the link is revoked. It cannot be shown again." + (new Uri(url).IsLoopback
            ? " To open it on another machine, replace the host with the address of the web UI (monitor.seed.web.address)."
            : "");
}
