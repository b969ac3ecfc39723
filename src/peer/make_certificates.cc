#include "peer/make_certificates.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <array>
#include <memory>
#include <string_view>
#include <vector>

namespace quorate::peer {
namespace {

template <auto kFree>
struct Free {
  template <class T>
  void operator()(T* object) const {
    kFree(object);
  }
};
using Key = std::unique_ptr<EVP_PKEY, Free<EVP_PKEY_free>>;
using Certificate = std::unique_ptr<X509, Free<X509_free>>;
using Bio = std::unique_ptr<BIO, Free<BIO_free_all>>;
using Extension = std::unique_ptr<X509_EXTENSION, Free<X509_EXTENSION_free>>;
using Number = std::unique_ptr<BIGNUM, Free<BN_free>>;

struct Part {
  int nid;
  std::string value;  // As in the configuration file of `openssl`.
};

Error OpenSslError(const std::string& doing) {
  std::array<char, 256> text{};
  ERR_error_string_n(ERR_get_error(), text.data(), text.size());
  ERR_clear_error();
  return {Code::kInternal, doing + ": " + text.data()};
}

// Returns the text that `write` puts into a BIO.
template <class Write>
std::string Pem(Write write) {
  const Bio bio(BIO_new(BIO_s_mem()));
  char* text = nullptr;
  if (bio == nullptr || write(bio.get()) != 1) {
    return "";
  }
  const long size = BIO_get_mem_data(bio.get(), &text);
  return {text, static_cast<std::size_t>(size)};
}

// 16 random bytes, without a sign.
bool SetSerial(X509& certificate) {
  std::array<unsigned char, 16> bytes{};
  if (RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) != 1) {
    return false;
  }
  bytes[0] &= 0x7f;
  const Number number(BN_bin2bn(bytes.data(), static_cast<int>(bytes.size()), nullptr));
  return number != nullptr &&
         BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(&certificate)) != nullptr;
}

bool SetLifetime(X509& certificate, Lifetime lifetime) {
  constexpr long kHour = 3600;
  constexpr int kDay = 24;
  const auto hours = lifetime.count();
  return X509_gmtime_adj(X509_getm_notBefore(&certificate), -kHour) != nullptr &&
         X509_time_adj_ex(X509_getm_notAfter(&certificate), static_cast<int>(hours / kDay),
                          static_cast<long>(hours % kDay) * kHour, nullptr) != nullptr;
}

bool SetName(X509& certificate, const std::string& name) {
  const auto* const text = reinterpret_cast<const unsigned char*>(name.data());
  return X509_NAME_add_entry_by_txt(X509_get_subject_name(&certificate), "CN", MBSTRING_UTF8, text,
                                    static_cast<int>(name.size()), -1, 0) == 1;
}

bool AddParts(X509& certificate, X509& issuer, const std::vector<Part>& parts) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, &issuer, &certificate, nullptr, nullptr, 0);
  for (const Part& part : parts) {
    const Extension extension(X509V3_EXT_conf_nid(nullptr, &context, part.nid, part.value.c_str()));
    if (extension == nullptr || X509_add_ext(&certificate, extension.get(), -1) != 1) {
      return false;
    }
  }
  return true;
}

// `issuer` is `made` for a certificate that signs itself. `made` has its subject and its public key already.
Result<std::string> Sign(X509& made, Lifetime lifetime, const std::vector<Part>& parts,
                         X509& issuer, EVP_PKEY& issuer_key) {
  if (X509_set_version(&made, X509_VERSION_3) != 1 || !SetSerial(made) ||
      !SetLifetime(made, lifetime) ||
      X509_set_issuer_name(&made, X509_get_subject_name(&issuer)) != 1 ||
      !AddParts(made, issuer, parts) || X509_sign(&made, &issuer_key, EVP_sha256()) == 0) {
    return OpenSslError("sign a certificate");
  }
  std::string text = Pem([&](BIO* bio) { return PEM_write_bio_X509(bio, &made); });
  if (text.empty()) {
    return OpenSslError("write a certificate");
  }
  return text;
}

// `issuer` and `issuer_key` are null for a certificate that signs itself.
Result<KeyPair> Make(const std::string& name, Lifetime lifetime, const std::vector<Part>& parts,
                     X509* issuer, EVP_PKEY* issuer_key) {
  const Key key(EVP_EC_gen("P-256"));
  const Certificate made(X509_new());
  if (key == nullptr || made == nullptr || !SetName(*made, name) ||
      X509_set_pubkey(made.get(), key.get()) != 1) {
    return OpenSslError("make a certificate for " + name);
  }
  KeyPair pair;
  pair.certificate = QUORATE_TRY(Sign(*made, lifetime, parts, issuer == nullptr ? *made : *issuer,
                                      issuer_key == nullptr ? *key : *issuer_key));
  pair.key = Pem([&](BIO* bio) {
    return PEM_write_bio_PrivateKey(bio, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  });
  if (pair.key.empty()) {
    return OpenSslError("write a key for " + name);
  }
  return pair;
}

// All but the names.
std::vector<Part> PartsOfNode(CertificateUse use) {
  return {
      {NID_basic_constraints, "critical,CA:FALSE"},
      {NID_key_usage, "critical,digitalSignature"},
      {NID_ext_key_usage, use == CertificateUse::kServer ? "serverAuth" : "serverAuth,clientAuth"},
      {NID_subject_key_identifier, "hash"},
      {NID_authority_key_identifier, "keyid"}};
}

// Returns "IP:..." or "DNS:..." for the certificate, or "" if `host` is neither. Only these
// characters, because others have a meaning in such a value.
std::string AlternativeName(const std::string& host) {
  constexpr std::string_view kAllowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_:";
  constexpr std::size_t kNameMax = 64;  // Of a common name.
  if (host.empty() || host.size() > kNameMax ||
      host.find_first_not_of(kAllowed) != std::string::npos) {
    return "";
  }
  using Address = std::unique_ptr<ASN1_OCTET_STRING, Free<ASN1_OCTET_STRING_free>>;
  if (const Address address(a2i_IPADDRESS(host.c_str())); address != nullptr) {
    return "IP:" + host;
  }
  ERR_clear_error();
  return !host.contains(':') ? "DNS:" + host : "";
}

int NoPassword(char* /*buffer*/, int /*size*/, int /*writing*/, void* /*data*/) {
  return 0;  // OpenSSL would ask the terminal.
}

Bio BioOf(const std::string& text) {
  return Bio(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

Certificate ParseCertificate(const std::string& text) {
  return Certificate(PEM_read_bio_X509(BioOf(text).get(), nullptr, NoPassword, nullptr));
}

struct Issuer {
  Certificate certificate;
  Key key;
};

Result<Issuer> ParseIssuer(const KeyPair& authority) {
  Issuer issuer{.certificate = ParseCertificate(authority.certificate),
                .key = Key(PEM_read_bio_PrivateKey(BioOf(authority.key).get(), nullptr, NoPassword,
                                                   nullptr))};
  if (issuer.certificate == nullptr || issuer.key == nullptr ||
      X509_check_private_key(issuer.certificate.get(), issuer.key.get()) != 1 ||
      X509_check_ca(issuer.certificate.get()) != 1) {
    ERR_clear_error();
    return Error(Code::kInvalidArgument, "the certificate authority or its key is not valid");
  }
  return issuer;
}

bool CopyKeyAndNames(X509& from, X509& to) {
  const int names = X509_get_ext_by_NID(&from, NID_subject_alt_name, -1);
  return X509_set_subject_name(&to, X509_get_subject_name(&from)) == 1 &&
         X509_set_pubkey(&to, X509_get0_pubkey(&from)) == 1 &&
         (names < 0 || X509_add_ext(&to, X509_get_ext(&from, names), -1) == 1);
}

}  // namespace

Result<KeyPair> MakeAuthority(const std::string& name, Lifetime lifetime) {
  return Make(name, lifetime,
              {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
               {NID_key_usage, "critical,keyCertSign,cRLSign"},
               {NID_subject_key_identifier, "hash"}},
              nullptr, nullptr);
}

Result<KeyPair> MakeNodeCertificate(const KeyPair& authority, const std::string& host,
                                    Lifetime lifetime, const std::vector<std::string>& aliases) {
  std::vector<std::string> hosts = {host};
  hosts.insert(hosts.end(), aliases.begin(), aliases.end());
  std::string names;
  for (const std::string& one : hosts) {
    const std::string name = AlternativeName(one);
    if (name.empty()) {
      return Error(Code::kInvalidArgument, "not a host name or an address: " + one);
    }
    names += (names.empty() ? "" : ",") + name;
  }
  const Issuer issuer = QUORATE_TRY(ParseIssuer(authority));
  std::vector<Part> parts = PartsOfNode(CertificateUse::kClientAndServer);
  parts.push_back({NID_subject_alt_name, names});
  return Make(host, lifetime, parts, issuer.certificate.get(), issuer.key.get());
}

Result<std::string> SignAgain(const KeyPair& authority, const std::string& certificate,
                              CertificateUse use, Lifetime lifetime) {
  const Issuer issuer = QUORATE_TRY(ParseIssuer(authority));
  const Certificate former = ParseCertificate(certificate);
  if (former == nullptr || X509_check_ca(former.get()) != 0 ||
      X509_verify(former.get(), issuer.key.get()) != 1) {
    ERR_clear_error();
    return Error(Code::kInvalidArgument, "not a node's certificate from this authority");
  }
  const Certificate made(X509_new());
  if (made == nullptr || !CopyKeyAndNames(*former, *made)) {
    return OpenSslError("copy a certificate");
  }
  return Sign(*made, lifetime, PartsOfNode(use), *issuer.certificate, *issuer.key);
}

}  // namespace quorate::peer
