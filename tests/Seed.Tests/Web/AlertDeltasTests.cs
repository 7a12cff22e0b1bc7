using ClusterMonitor.Seed.Web;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Thousands of silences are sent to a page once, not each second.</summary>
public sealed class AlertDeltasTests
{
    private static readonly SilenceInfo Silence = new() { Id = "s1", Node = "web-*", Labels = { ["rack"] = "a5" } };

    private readonly AlertDeltas _parts = new();

    public AlertDeltasTests() => _parts.Take(Frame(new AlertInfo { Id = "a1" }), 1);

    [Fact]
    public void A_page_gets_only_the_parts_that_changed()
    {
        Assert.Equal(["alerts", "troubles", "silences"], Members(0));
        _parts.Take(Frame(), 2);
        Assert.Empty(Members(1));
        _parts.Take(Frame(new AlertInfo { Id = "a2" }), 3);
        Assert.Equal(["alerts", "troubles"], Members(2));
        var changed = Frame();
        changed.Silences.Add(new SilenceInfo { Id = "s2" });
        _parts.Take(changed, 4);
        Assert.Equal(["silences"], Members(3));
        Assert.Equal(["alerts", "troubles", "silences"], Members(0));
    }

    [Fact]
    public void While_the_seed_does_not_tell_its_alerts_the_page_says_why()
    {
        _parts.Take(new QueryRefused { Text = "not read yet" }, 2);
        Assert.Equal(["error"], Members(1));
        _parts.Take(Frame(new AlertInfo { Id = "a1" }), 3);
        Assert.Equal(["alerts", "troubles", "silences"], Members(2));
    }

    private static AlertsFrame Frame(params AlertInfo[] alerts) =>
        new() { SeedIncarnation = 1, Full = alerts.Length > 0, Alerts = { alerts }, Silences = { Silence } };

    private string[] Members(long known)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            _parts.Write(json, known);
            json.WriteEndObject();
        }

        return [.. JsonSerializer.Deserialize<JsonElement>(buffer.ToArray()).EnumerateObject().Select(m => m.Name)];
    }
}
