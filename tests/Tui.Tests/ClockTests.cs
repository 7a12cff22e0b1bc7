namespace ClusterMonitor.Tui.Tests;

public sealed class ClockTests
{
    [Theory]
    [InlineData("", 0, "18:04:02")]
    [InlineData("SSH_CONNECTION", 0, "18:04:02 UTC")]
    [InlineData("SSH_CONNECTION", 60, "19:04:02 UTC+1")]
    [InlineData("SUDO_USER", -210, "14:34:02 UTC-03:30")]
    public void The_zone_is_named_to_who_may_be_in_another(string variable, int minutes, string expected)
    {
        var clock = new Clock(new Zone(TimeSpan.FromMinutes(minutes))) { NamesZone = CurrentUser.IsElsewhere(n => n == variable ? "x" : null) };
        Assert.Equal(expected, clock.Zoned(clock.SeedNowMs, new char[Quantity.BufferSize]).ToString());
    }

    private sealed class Zone(TimeSpan offset) : TimeProvider
    {
        public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.CreateCustomTimeZone("here", offset, "here", "here");

        public override DateTimeOffset GetUtcNow() => SampleFleet.Now;
    }
}
