namespace ClusterMonitor.Tui.Tests;

public sealed class ClockTests
{
    [Theory]
    [InlineData("", 0, "18:04:02")]
    [InlineData("SSH_CONNECTION", 0, "18:04:02 UTC")]
    [InlineData("SSH_CONNECTION", 60, "19:04:02 UTC+1")]
    [InlineData("SUDO_USER", -210, "14:34:02 UTC-03:30")]
    public void Shows_the_time_zone_in_SSH_and_sudo_sessions(string variable, int minutes, string expected)
    {
        var clock = new Clock(new FixedOffsetTimeProvider(TimeSpan.FromMinutes(minutes)))
        {
            ShowTimeZone = CurrentUser.MayBeRemote(
            n => n == variable ? "x" : null)
        };
        Assert.Equal(expected, clock.FormatTimeWithZone(clock.SeedNowMs, new char[Quantity.BufferSize]).ToString());
    }

    private sealed class FixedOffsetTimeProvider(TimeSpan offset) : TimeProvider
    {
        public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.CreateCustomTimeZone("here", offset, "here", "here");

        public override DateTimeOffset GetUtcNow() => SampleFleet.Now;
    }
}
