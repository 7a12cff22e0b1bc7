using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using ClusterMonitor.Seed.ControlPlane.Store;
using static ClusterMonitor.Seed.ControlPlane.SharedConfig.HoconBuilder;

namespace ClusterMonitor.Seed.Fleet.Events;

/// <summary>An event that a user or a script has added, such as a deployment.</summary>
/// <param name="NodeIds">The nodes that matched when the mark was added, or none if it applies to all nodes.</param>
internal sealed record Mark(long TimeMs, string User, string Text, ImmutableArray<string> NodeIds)
{
    public bool AppliesTo(string nodeId) => NodeIds.IsEmpty || NodeIds.Contains(nodeId);

    public ChangeEvent ToEvent() =>
        new() { TimeMs = TimeMs, Kind = ChangeEventKind.Mark, Subject = Text, Text = $"mark by {User}: {Text}" };
}

/// <summary>Stores marks as expiring entries of the configuration store, which all seeds share. This type is thread-safe.</summary>
internal sealed class MarkStore(ConfigStore store, TimeProvider time)
{
    public const int MaxTextLength = 200;

    // The store is held in memory, so these limits apply to each user or token within 24 hours.
    public const int MaxMarksPerDay = 200;
    public const int MaxNodesPerDay = 5_000;

    private const string Kind = "marks";
    private const long RetentionMs = 30 * TimeSpan.MillisecondsPerDay;

    private readonly ConditionalWeakTable<ConfigEntry, Mark> _marksByEntry = [];

    /// <summary>Returns the marks in a time range, newest first, without accessing the database.</summary>
    /// <param name="toMs">The exclusive end of the range.</param>
    public IEnumerable<Mark> List(long fromMs, long toMs) => store.Current.GetAll(Kind).Values
        .Where(entry => entry.UpdatedMs >= fromMs && entry.UpdatedMs < toMs)
        .OrderByDescending(entry => entry.UpdatedMs)
        .Select(GetMark);

    /// <summary>Adds a mark at the current time. Blocks the calling thread.</summary>
    /// <param name="author">The authenticated name, to which the limits apply.</param>
    /// <param name="user">The name to display.</param>
    /// <exception cref="UserError">The text is invalid, a limit is exceeded, or the database cannot be written.</exception>
    public void Add(string text, IReadOnlyCollection<string> nodeIds, string author, string user)
    {
        if (string.IsNullOrWhiteSpace(text) || text.Length > MaxTextLength || text.Any(IsLineBreakOrControl))
        {
            throw UserError.ForField("text", $"must be one line of 1 to {MaxTextLength} characters, without control characters");
        }

        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        var body = CreateObject(
            ("text", CreateString(text)), ("user", CreateString(user)), ("node-ids", CreateArray(nodeIds.Select(CreateString))));
        store.Update(author, snapshot =>
        {
            var recent = snapshot.GetAll(Kind).Values
                .Where(entry => entry.Author == author && entry.UpdatedMs > nowMs - TimeSpan.MillisecondsPerDay)
                .ToList();
            if (recent.Count >= MaxMarksPerDay)
            {
                throw new UserError($"{author} has reached the limit of {MaxMarksPerDay} marks in 24 hours; try again later");
            }

            if (recent.Sum(entry => GetMark(entry).NodeIds.Length) + nodeIds.Count > MaxNodesPerDay)
            {
                throw new UserError(
                    $"the marks of {author} would name more than {MaxNodesPerDay} nodes in 24 hours; select fewer nodes, or omit them");
            }

            return [new ConfigChange(Kind, RandomNumberGenerator.GetHexString(16, lowercase: true), body.ToHocon(), nowMs + RetentionMs)];
        });
    }

    private static bool IsLineBreakOrControl(char character) => char.GetUnicodeCategory(character)
        is UnicodeCategory.Control or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;

    private static Mark Parse(ConfigEntry entry)
    {
        var block = new ConfigBlock(entry.ParseRawBody(), Kind);
        return new Mark(entry.UpdatedMs, block.GetString("user"), block.GetString("text"), block.GetStrings("node-ids"));
    }

    private Mark GetMark(ConfigEntry entry) => _marksByEntry.GetValue(entry, Parse);
}
