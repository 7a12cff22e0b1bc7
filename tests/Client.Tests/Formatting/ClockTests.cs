namespace ClusterMonitor.Client.Tests.Formatting;

public sealed class ClockTests
{
    [Theory]
    [InlineData("", 0, "18:04:02")]
    [InlineData("SSH_CONNECTION", 0, "18:04:02 UTC")]
    [InlineData("SSH_CONNECTION", 60, "19:04:02 UTC+1")]
    [InlineData("SUDO_USER", -210, "14:34:02 UTC-03:30")]
    public void Shows_the_time_zone_in_SSH_and_sudo_sessions(string variable, int minutes, string expected)
    {
        var zone = TimeZoneInfo.CreateCustomTimeZone("test", TimeSpan.FromMinutes(minutes), "test", "test");
        var clock = new Clock(new ManualTimeProvider(SampleFleet.Now, zone))
        {
            ShowTimeZone = CurrentUser.MayBeRemote(n => n == variable ? "x" : null),
        };
        Assert.Equal(expected, clock.FormatTimeWithZone(clock.SeedNowMs, new char[Quantity.BufferSize]).ToString());
    }
}
