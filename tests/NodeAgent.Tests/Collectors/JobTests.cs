using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Jobs;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class JobTests : IDisposable
{
    private const long Hour = 3_600_000;

    private readonly string _folder = Directory.CreateTempSubdirectory("jobs-").FullName;
    private readonly TestClock _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(100 * Hour));
    private readonly List<string> _log = [];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_reported_job_is_late_when_its_usual_pause_has_passed_by_half()
    {
        var job = Daily(2);
        Assert.Null(job.OverdueMs(Day(9)));
        job = Daily(4);
        Assert.Equal(0, job.OverdueMs(Day(0) + (36 * Hour)));
        Assert.Equal(Hour, job.OverdueMs(Day(0) + (37 * Hour)));
        Assert.Equal("late", job.State(Day(0) + (37 * Hour)));

        // An outage of a week makes no habit.
        job = job.With(new JobRun(Day(7), Day(7) + 1, 0));
        Assert.Equal(Hour, job.OverdueMs(Day(7) + (37 * Hour)));
    }

    [Fact]
    public void A_job_that_starts_and_never_ends_runs_and_then_is_late()
    {
        var job = Daily(4).With(new JobRun(Day(1), 0, 0));
        Assert.Equal("running", job.State(Day(1) + Hour));
        Assert.Equal("late", job.State(Day(1) + (37 * Hour)));
    }

    [Fact]
    public void A_job_that_rests_at_night_is_not_late_then()
    {
        var job = new Job("sync", []);
        for (var minute = 0L; minute < 7 * 24 * 60; minute++)
        {
            var now = (100 * Hour) + (minute * 60_000);
            Assert.True(job.OverdueMs(now) is null or 0, $"late in minute {minute}");
            job = minute % 5 == 0 && minute / 60 % 24 is >= 6 and < 23 ? job.With(new JobRun(now, now + 1, 0)) : job;
        }

        Assert.Equal(0, job.OverdueMs((100 + (7 * 24)) * Hour));
        Assert.True(job.OverdueMs((100 + (8 * 24)) * Hour) > 0);
    }

    [Theory]
    [InlineData(3600, 300, "short")]
    [InlineData(3600, 1800, "good")]
    [InlineData(10, 1, "good")]
    public void A_run_that_ends_well_far_too_soon_is_suspicious(int usualSeconds, int lastSeconds, string state)
    {
        var job = new Job("backup", []);
        for (var run = 0; run < 4; run++)
        {
            job = job.With(new JobRun(run * Hour, (run * Hour) + ((run < 3 ? usualSeconds : lastSeconds) * 1000), 0));
        }

        Assert.Equal(state, job.State(4 * Hour));
    }

    [Fact]
    public void A_timer_is_late_when_systemd_did_not_start_it()
    {
        var job = new Job("backup", []).With(new TimerStatus(Hour, Hour, new(0, 1, 0)));
        Assert.Equal("good", job.State(Hour + 60_000));
        Assert.Equal("late", job.State(Hour + 600_000));
        Assert.Null(job.With(new TimerStatus(0, 0, null)).OverdueMs(9 * Hour));
    }

    [Fact]
    public void Runs_are_known_after_a_restart()
    {
        var file = Path.Combine(_folder, "jobs");
        var book = new JobRegistry(file, _clock, _log.Add);
        Assert.Null(book.Report("backup", started: true, 0, 0, ""));
        _clock.Advance(TimeSpan.FromMinutes(5));
        Assert.Null(book.Report("backup", started: false, 3, 0, "no space\u001b[2J"));
        Assert.Equal(("no space\uFFFD[2J", 300_000L), (book.All.Single().Last!.Output, book.All.Single().Last!.DurationMs));

        File.AppendAllText(file, "half a li");
        var job = new JobRegistry(file, _clock, _log.Add).All.Single();
        Assert.Equal(("backup", 3, 300_000L), (job.Name, job.Last!.ExitCode, job.Last.DurationMs));
        Assert.Empty(_log);
    }

    [Theory]
    [InlineData("")]
    [InlineData("a\tb")]
    [InlineData("a\nb")]
    public void A_name_that_makes_no_sense_is_refused(string name) =>
        Assert.Equal("the name of a job has 1 to 100 letters", new JobRegistry(null, _clock, _log.Add).Report(name, true, 0, 0, ""));

    [Fact]
    public void A_machine_has_a_limited_number_of_jobs()
    {
        var book = new JobRegistry(null, _clock, _log.Add);
        Assert.All(Enumerable.Range(0, 200), n => Assert.Null(book.Report($"job-{n}", true, 0, 0, "")));
        Assert.Equal("this machine has 200 jobs already", book.Report("one more", true, 0, 0, ""));
        Assert.Null(book.Report("job-7", false, 0, 0, ""));
    }

    [Fact]
    public async Task Programs_report_over_the_socket_and_an_invalid_report_is_a_fault()
    {
        var path = Path.Combine(_folder, "socket");
        var reports = new JobReports(new LinuxPrograms(""), path);
        Assert.False(reports.Report("backup", 0, null, ""));
        var book = new JobRegistry(null, _clock, _log.Add);
        using var socket = reports.Listen(book, _log.Add);
        Assert.NotNull(socket);
        Assert.Null(reports.Listen(book, _log.Add));
        Assert.Contains("another agent", Assert.Single(_log), StringComparison.Ordinal);

        using var any = new System.Net.Sockets.Socket(
            System.Net.Sockets.AddressFamily.Unix, System.Net.Sockets.SocketType.Dgram, System.Net.Sockets.ProtocolType.Unspecified);
        await any.ConnectAsync(new System.Net.Sockets.UnixDomainSocketEndPoint(path));
        foreach (var text in new[] { "", "{", "[]", "5", """{"job": 5}""", """{"job": "x", "exit_code": "much"}""", new string('x', 9000) })
        {
            await any.SendAsync(Encoding.UTF8.GetBytes(text));
        }

        Assert.True(reports.Report("backup", 4, 90_000, "no space"));
        Assert.True(SpinWait.SpinUntil(() => book.All.Count > 0, TimeSpan.FromSeconds(10)));
        Assert.Equal(new JobRun((100 * Hour) - 90_000, 100 * Hour, 4, "no space"), Assert.Single(book.All).Last);
        Assert.StartsWith("local job reports (a report is not a JSON object", Assert.Single(book.Faults), StringComparison.Ordinal);
    }

    [Fact]
    public void Each_source_has_its_own_limit_and_fault()
    {
        var book = new JobRegistry(null, _clock, _log.Add);
        Assert.All(Enumerable.Range(0, 200), n => Assert.Null(book.Report($"job-{n}", true, 0, 0, "")));
        book.Report("nightly", false, 1, 1, "");
        Assert.Null(book.Report("remote", false, 1, 1, "", JobSource.Api));

        var collector = new JobCollector(book, _clock);
        collector.Read(default);
        Assert.Equal(["local job reports (\"nightly\" was dropped: this machine has 200 jobs already)"], collector.Faults);

        book.Forget("job-0");
        Assert.Null(book.Report("nightly", false, 1, 1, ""));
        Assert.Empty(book.Faults);
    }

    [Fact]
    public void Jobs_expire_on_a_machine_without_systemd()
    {
        var book = new JobRegistry(null, _clock, _log.Add);
        book.Report("backup", false, 0, 1, "");
        _clock.Advance(TimeSpan.FromDays(91));
        Assert.Empty(book.All);
    }

    [Theory]
    [InlineData(-1, 0xFFFFFFFF)]
    [InlineData(-1073741819, 0xC0000005)]
    public void A_negative_exit_code_is_a_failure_and_survives_a_restart(int code, long value)
    {
        var file = Path.Combine(_folder, "jobs");
        new JobRegistry(file, _clock, _log.Add).Report("backup", false, code, 1, "");

        var collector = new JobCollector(new JobRegistry(file, _clock, _log.Add), _clock);
        collector.Read(default);
        var values = new long[4];
        collector.Write(values);
        Assert.Equal(value, values[0]);
    }

    [Fact]
    public void A_timer_that_was_removed_while_the_agent_was_down_is_forgotten()
    {
        var file = Path.Combine(_folder, "jobs");
        new JobRegistry(file, _clock, _log.Add).SetTimers(new Dictionary<string, TimerStatus> { ["old"] = new(0, 0, new(Day(0), Day(0), 1)) });

        var book = new JobRegistry(file, _clock, _log.Add);
        Assert.True(book.All.Single().IsFailed);
        book.SetTimers(new Dictionary<string, TimerStatus>());
        Assert.Empty(book.All);
    }

    [Theory]
    [InlineData(-3)]
    [InlineData(30)]
    public void A_step_of_the_clock_hides_no_failure_and_does_not_change_when_a_job_is_late(int days)
    {
        var book = new JobRegistry(null, _clock, _log.Add);
        for (var day = 0; day < 5; day++)
        {
            _clock.Advance(TimeSpan.FromDays(1));
            book.Report("backup", false, 0, 0, "");
        }

        _clock.Set(TimeSpan.FromDays(days));
        _clock.Advance(TimeSpan.FromHours(37));
        Assert.Equal(Hour, book.All.Single().OverdueMs(_clock.GetUtcNow().ToUnixTimeMilliseconds()));

        book.Report("backup", false, 3, 0, "");
        Assert.Equal("failed (3)", book.All.Single().State(_clock.GetUtcNow().ToUnixTimeMilliseconds()));
    }

    [Fact]
    public void A_run_without_a_duration_is_not_short()
    {
        var job = Enumerable.Range(1, 4).Aggregate(new Job("backup", []), (j, n) => j.With(new JobRun(n * Hour, (n * Hour) + 60_000, 0)));
        Assert.Equal("good", job.With(new JobRun(5 * Hour, 5 * Hour, 0)).State(5 * Hour));
    }

    [Theory]
    [InlineData("\r 10% done\r 20% done\rno space left\n\n", "no space left")]
    [InlineData("\e[31merror\e[0m:\tdisk full\r\n\e[?25h\e(B", "error: disk full")]
    [InlineData("cannot reach postgres://app:Swordfish@db/shop\n", "cannot reach postgres://***@db/shop")]
    [InlineData("host=db password='Sword fish' failed", "host=db password=*** failed")]
    [InlineData("GET /x?access_token=abc&y=1: 401", "GET /x?access_token=***&y=1: 401")]
    [InlineData("password authentication failed", "password authentication failed")]
    public void The_output_is_the_last_visible_line_without_credentials(string written, string expected)
    {
        var output = new JobOutput();
        foreach (var value in Encoding.UTF8.GetBytes(written))
        {
            output.Append([value]);
        }

        Assert.Equal(expected, output.LastLine);
    }

    [Fact]
    public void Credentials_are_removed_from_reports_of_other_programs()
    {
        var book = new JobRegistry(null, _clock, _log.Add);
        book.Report("dump", false, 1, 1, "postgres://app:Swordfish@db", JobSource.Api);
        Assert.Equal("postgres://***@db", book.All.Single().Last!.Output);
    }

    /// <summary>A job whose last run was on day 0.</summary>
    private static Job Daily(int runs) => Enumerable.Range(1 - runs, runs).Aggregate(
        new Job("backup", []), (job, day) => job.With(new JobRun(Day(day), Day(day) + 1, 0)));

    private static long Day(int day) => (100 + (day * 24)) * Hour;
}
