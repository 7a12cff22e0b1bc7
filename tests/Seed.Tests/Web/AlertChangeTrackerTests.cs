using ClusterMonitor.Seed.Web.Live;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>There can be thousands of mutes, so they are sent to a client once instead of every second.</summary>
public sealed class AlertChangeTrackerTests
{
    private static readonly MuteInfo Mute = new() { Id = "s1", Node = "web-*", Labels = { ["rack"] = "a5" } };

    private readonly AlertChangeTracker _deltas = new();

    public AlertChangeTrackerTests() => _deltas.Apply(CreateFrame(new AlertInfo { Id = "a1" }), 1);

    [Fact]
    public void Sends_only_the_sections_that_changed()
    {
        Assert.Equal(["alerts", "troubles", "silences"], GetPropertyNames(0));
        _deltas.Apply(CreateFrame(), 2);
        Assert.Empty(GetPropertyNames(1));
        _deltas.Apply(CreateFrame(new AlertInfo { Id = "a2" }), 3);
        Assert.Equal(["alerts", "troubles"], GetPropertyNames(2));
        var changed = CreateFrame();
        changed.Mutes.Add(new MuteInfo { Id = "s2" });
        _deltas.Apply(changed, 4);
        Assert.Equal(["silences"], GetPropertyNames(3));
        Assert.Equal(["alerts", "troubles", "silences"], GetPropertyNames(0));
    }

    [Fact]
    public void Sends_a_full_frame_only_if_its_alerts_differ()
    {
        _deltas.Apply(CreateFrame(new AlertInfo { Id = "a1" }), 2);
        Assert.Empty(GetPropertyNames(1));
        _deltas.Apply(new AlertsFrame { SeedIncarnation = 1, Full = true, Mutes = { Mute } }, 3);
        Assert.Equal(["alerts", "troubles"], GetPropertyNames(2));
    }

    [Fact]
    public void Sends_the_error_while_the_seed_rejects_alert_queries()
    {
        _deltas.Apply(new QueryRefused { Text = "still loading" }, 2);
        Assert.Equal(["error"], GetPropertyNames(1));
        _deltas.Apply(CreateFrame(new AlertInfo { Id = "a1" }), 3);
        Assert.Equal(["alerts", "troubles", "silences"], GetPropertyNames(2));
    }

    private static AlertsFrame CreateFrame(params AlertInfo[] alerts) =>
        new() { SeedIncarnation = 1, Full = alerts.Length > 0, Alerts = { alerts }, Mutes = { Mute } };

    private string[] GetPropertyNames(long clientVersion)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            _deltas.Write(json, clientVersion);
            json.WriteEndObject();
        }

        return [.. JsonSerializer.Deserialize<JsonElement>(buffer.ToArray()).EnumerateObject().Select(m => m.Name)];
    }
}
