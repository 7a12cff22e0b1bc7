using ClusterMonitor.NodeAgent.Helper.Logs;

namespace ClusterMonitor.NodeAgent.Tests.Helper;

public sealed class LogTimestampTests
{
    [Theory]
    [InlineData("""{"time":"2025-12-31T10:00:00.000000999Z"}""", true)]
    [InlineData("2025-12-31 10:00:00.000 UTC [7] LOG: ready", true)]
    [InlineData("2025/12/31 11:00:00 [error] 7#7: upstream timed out", true)]
    [InlineData("192.0.2.1 - - [31/Dec/2025:04:30:00 -0530] \"GET /\"", true)]
    [InlineData("Dec 31 11:00:00 web-1 cron[7]: started", true)]
    [InlineData("7:M 31 Dec 2025 11:00:00.000 * Ready", true)]
    [InlineData("type=LOGIN msg=audit(1767175200.000:45): pid=7", true)]
    [InlineData("1767175200.000    120 192.0.2.1 TCP_MISS/200", true)]
    [InlineData("""{"level":"info","ts":1767175200.0000002}""", true)]
    [InlineData("""{"level":30,"time":1767175200000}""", true)]
    [InlineData("E1231 11:00:00.000000       7 kubelet.go:1] failed", true)]
    [InlineData("2025.12.31 11:00:00.000000 [ 7 ] {} <Error>", true)]
    [InlineData("Dec 31, 2025 11:00:00 AM org.example.Main run", true)]
    [InlineData("2025-12-31 1:00:00 PM +03:00 started", true)]
    [InlineData("Wed Dec 31 2025 15:30:00 GMT+0530 (India Standard Time)", true)]
    [InlineData("31.12.2025 11:00:00 started", true)]
    [InlineData("[GIN] 2025/12/31 - 11:00:00 | 200", true)]
    [InlineData("[1767175200] SERVICE ALERT", true)]
    [InlineData("\e[2m2025-12-31\e[0m 11:00:00 started", true)]
    [InlineData("2001:db8::1:22:33 - - [31/Dec/2025:10:00:00 +0000]", true)]
    [InlineData("12/31/2025 11:00:00 AM order created 2025-12-31 11:00:00", false)]
    [InlineData("1767175200 bytes written", false)]
    [InlineData("2025-02-30 11:00:00 no such day", false)]
    public void Parses_common_timestamps(string line, bool isValid)
    {
        var expected = new DateTimeOffset(2025, 12, 31, 10, 0, 0, TimeSpan.Zero);
        var zone = TimeZoneInfo.CreateCustomTimeZone("test", TimeSpan.FromHours(1), null, null);
        Assert.Equal(
            isValid ? LogTimestamp.ToMicroseconds(expected) : null,
            LogTimestamp.Find(Encoding.UTF8.GetBytes(line), zone, expected.AddDays(3)));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [LinuxOnly]
    public void Resolves_the_repeated_hour_at_the_end_of_daylight_saving_time(int utcHour)
    {
        var time = new DateTimeOffset(2024, 10, 27, utcHour, 30, 0, TimeSpan.Zero);
        var zone = TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin");
        Assert.Equal(LogTimestamp.ToMicroseconds(time), LogTimestamp.Find("2024/10/27 02:30:00"u8, zone, time.AddMinutes(5)));
    }
}
