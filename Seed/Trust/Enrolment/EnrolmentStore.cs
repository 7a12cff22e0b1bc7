using System.Text.Json.Serialization;

namespace ClusterMonitor.Seed.Trust.Enrolment;

/// <summary>The book on disk, <c>DATA/seed/enrolment.json</c>.</summary>
internal sealed class EnrolmentStore(DataFolder folder, TimeProvider time)
{
    private static readonly TimeSpan Keep = TimeSpan.FromDays(30);

    private readonly JsonFileStore<EnrolmentContent> _file = new(
        Path.Combine(folder.Seed, "enrolment.json"),
        EnrolmentJson.Default.EnrolmentContent,
        EnrolmentContent.Of(EnrollmentRegistry.Empty),
        "restore it from a backup; without it nobody would be shut out who was revoked")
    {
        LockFile = Path.Combine(folder.Seed, "enrolment.lock"),
    };

    /// <summary>A thousand machines that join at once wait here, not on the threads of the pool.</summary>
    private readonly SemaphoreSlim _turn = new(1);

    public FileStamp Stamp => _file.Stamp;

    /// <exception cref="UserError">It is damaged or can't be read.</exception>
    public EnrollmentRegistry Read() => _file.Read().Book;

    /// <summary>Changes it; <paramref name="change"/> returns the new book, and a result for the caller.</summary>
    /// <exception cref="UserError">It can't be written, or others hold it for too long.</exception>
    public async Task<T> UpdateAsync<T>(Func<EnrollmentRegistry, (EnrollmentRegistry Book, T Result)> change)
    {
        if (!Directory.Exists(folder.Seed))
        {
            folder.Create(folder.Seed);
        }

        await _turn.WaitAsync().ConfigureAwait(false);
        try
        {
            return _file.Update(content =>
            {
                var (after, result) = change(content.Book);
                return (ReferenceEquals(after, content.Book) ? content : EnrolmentContent.Of(after.Prune(time.GetUtcNow(), Keep)), result);
            });
        }
        finally
        {
            _turn.Release();
        }
    }
}

internal sealed record EnrolmentContent(int Version, IReadOnlyList<TokenEntry> Tokens, IReadOnlyList<CertificateEntry> Certificates) : IVersionedDocument
{
    [JsonIgnore]
    public EnrollmentRegistry Book => field ??= new EnrollmentRegistry(
        EnrollmentRegistry.Empty.Tokens.SetItems(Tokens.Select(t => KeyValuePair.Create(t.Id, t))),
        EnrollmentRegistry.Empty.Certificates.SetItems(Certificates.Select(c => KeyValuePair.Create(c.Serial, c))));

    public static EnrolmentContent Of(EnrollmentRegistry book) => new(1, [.. book.Tokens.Values], [.. book.Certificates.Values]);
}

[JsonSourceGenerationOptions(
    WriteIndented = true,
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(EnrolmentContent))]
internal sealed partial class EnrolmentJson : JsonSerializerContext;
