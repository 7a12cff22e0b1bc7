using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>The rendered responses of one status page at a point in time.</summary>
internal sealed class StatusPageCache(StatusPageSnapshot state)
{
    /// <summary>The supported availability ranges for badges, in days.</summary>
    private static readonly Dictionary<string, int> BadgeRangeDays = new() { ["7d"] = 7, ["30d"] = 30, ["90d"] = 90 };

    private readonly ConcurrentDictionary<string, CompressedResponse> _variants = new(StringComparer.Ordinal);

    public (ComponentState State, string Text) Headline { get; } = state.GetHeadline();

    public CompressedResponse Json { get; } = CompressedResponse.FromJson(StatusPageMapper.ToDto(state));

    public CompressedResponse Feed { get; } = new("application/atom+xml; charset=utf-8", StatusPageFeedWriter.Write(state));

    /// <summary>
    /// Returns the badge for a query such as <c>?component=Orders&amp;availability=30d</c>. Without a component, the badge shows the
    /// overall status.
    /// </summary>
    public CompressedResponse GetBadge(HttpRequest request)
    {
        var name = request.Query[request.Query.ContainsKey("component") ? "component" : "service"].ToString();
        var days = 0;
        var component = name.Length == 0 ? null : state.Settings.Components.FirstOrDefault(s => s.Name == name)
            ?? throw new BadHttpRequestException($"status page component \"{name}\" not found", StatusCodes.Status404NotFound);
        if (request.Query["availability"].ToString() is { Length: > 0 } range && !BadgeRangeDays.TryGetValue(range, out days))
        {
            throw new BadHttpRequestException($"\"availability\" must be one of {string.Join(", ", BadgeRangeDays.Keys)}");
        }

        return _variants.GetOrAdd($"badge {days} {name}", _ => new CompressedResponse(
            "image/svg+xml",
            days == 0 ? BadgeRenderer.RenderState(state, component) : BadgeRenderer.RenderAvailability(state, component, days)));
    }

    public CompressedResponse GetHtml(HttpRequest request) => GetThemedHtml(request, "page", StatusPageRenderer.Render);

    public CompressedResponse GetEmbeddedStatus(HttpRequest request) => GetThemedHtml(request, "embedded", EmbeddedStatusRenderer.Render);

    private CompressedResponse GetThemedHtml(HttpRequest request, string variant, Func<StatusPageSnapshot, string, byte[]> render)
    {
        var theme = request.Query["theme"].ToString();
        return theme is "" or "light" or "dark"
            ? _variants.GetOrAdd($"{variant} {theme}", _ => new CompressedResponse("text/html; charset=utf-8", render(state, theme)))
            : throw new BadHttpRequestException("\"theme\" must be light or dark");
    }
}
